about: >
  Three nodes hand off the same partition, and each holds imported versions outside its `seen`. A node that asks reads no
  log, so it cannot answer the question of another one.

seed: 4

cluster:
  nodes: a b c
  later: d
  capacity: { d: 64 }

timeline:
  - 3s import-sparse a row/ 400
  - 5s place =2x1
  - 6s crash a
  - 6s restart a
  - 7s crash b
  - 7s restart b
  - 8s crash c
  - 8s restart c
  - 9s join d

check:
  - count everywhere row/ is 400
