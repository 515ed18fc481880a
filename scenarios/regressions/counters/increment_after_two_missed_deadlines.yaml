about: >
  c misses a longer deadline and then a shorter one, and increments after the shorter one. b has seen only the longer one.
  The increment of c lost its deadline, and stayed for ever.
seed: 1

cluster:
  nodes: a b c

timeline:
  - 8s add a cell/limit 1 ttl=20s
  - 9s isolate c
  - 10s expire a cell/limit 30s
  - 11s isolate b
  - 12s add b cell/limit 2
  - 12s expire a cell/limit 1s
  - 15s add c cell/limit 4
  - 16s heal
