about: >
  Node b shortens a deadline. Node a misses this, and increments the key after it. That increment lost its own deadline, too,
  and stayed for ever.

cluster:
  nodes: a b

timeline:
  - 2s  add b cell/limit 1 ttl=25s
  - 4s  partition a | b
  - 5s  expire b cell/limit 1s
  - 7s  add a cell/limit 2
  - 8s  heal
  - 20s expect get b cell/limit is 2
  - 30s expect get b cell/limit is absent

check:
  - replicas agree within 20s
