about: >
  Imported siblings keep their dots. After the second import, both nodes have the same `seen`, but only a has all
  versions. It leaves.

cluster:
  nodes: a b
  config:
    placement: =1
    policies: row/=siblings

timeline:
  - 4s import-sparse a row/ 300
  - 9s import-sparse a row/ 500
  - 9s leave a

check:
  - count everywhere row/ is 500
