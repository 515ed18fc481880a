about: >
  Node c begins to join the quorum of an empty partition. It misses the first write, and stops being an owner. The
  new owner can join only after c, so c still needs the data.

cluster:
  nodes: a b
  later: c d
  config:
    placement: =1x3
  capacity: { a: 64, b: 64, d: 64 }

timeline:
  - 4s crash b
  - 4s join c
  - 9s join d
  - 11s partition c | a d
  - 11s put a first v
  - 11100ms heal
  - 13s restart b

check:
  - get everywhere first is v
