about: >
  An import has more gaps between its dots than `seen` has room for. The partitions move nevertheless.

cluster:
  nodes: a b
  later: c d
  config:
    placement: =2x2
  capacity: { c: 64, d: 64 }

timeline:
  - 4s import-sparse a row/ 700
  - 6s import-sparse a row/ 700
  - 8s join c
  - 8s join d

check:
  - count everywhere row/ is 700
