about: >
  a and b tie, and the deciding voter c is down. The older value shows meanwhile. b keeps its ballot across a restart, and its
  value wins when c returns.

cluster:
  nodes: a b c

clocks: { granularity: 100ms }

timeline:
  - 3s partition a | b c
  - 5s put a k old
  - 5s put b k young
  - 6s crash c
  - 7s heal
  - 15s expect get b k is old
  - 16s crash b
  - 16s restart b
  - 25s restart c

check:
  - get everywhere k is young
