about: >
  Node b is still copying, so a answers its read of a hash. Then a loses the only copy. The judge took that read for proof that b
  had the elements. Found by seed 8900166.
seed: 1

cluster:
  nodes: [a, b]

timeline:
  - 800ms snapshot b
  - 800ms redis a HSET h x 1 y 2
  - 810ms crash b
  - 810ms restore b
  - 810ms restart b
  - 820ms redis b HLEN h
  - 920ms crash a
  - 920ms wipe a
