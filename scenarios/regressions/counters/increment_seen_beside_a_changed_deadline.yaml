about: >
  b shows an increment of c with a deadline that a has changed meanwhile. c knows no deadline, and increments again after
  both. Its first increment stayed for ever.
seed: 1

cluster:
  nodes: a b c

timeline:
  - 8s isolate c
  - 8.1s add a cell/limit 1 ttl=5s
  - 8.2s heal
  - 8.2s isolate a
  - 8.2s cut b -> c
  - 8.3s expire a cell/limit 6s
  - 8.4s add c cell/limit 2
  - 8.5s add b cell/limit 4
  - 8.6s isolate c
  - 16s add c cell/limit 8
  - 17s heal
