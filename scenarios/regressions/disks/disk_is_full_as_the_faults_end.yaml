about: >
  A flush finds the disk full just before the faults end, and the node would notice it after that. The harness ordered this
  error, after which redb must be opened again. From seed 17530346 in the full world.
seed: 1

cluster:
  nodes: a b

timeline:
  - 2s put a k/1..2
  - 2.3s crash a disk-full
  - 3.808s put a k v
