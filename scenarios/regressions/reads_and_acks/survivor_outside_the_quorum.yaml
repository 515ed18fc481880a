about: >
  The only replica in the quorum stops before the other one has joined. The survivor refused writes for ever.

cluster:
  nodes: a
  later: b
  config: { placement: [=2x2] }

timeline:
  - 3s put a k/1..8
  - 4s join b
  - 4.6s crash a
  - 45s put b k/9 alone expect 200
  - 46s expect get b k/9 is alone

check:
  - count everywhere k/ is 9
