about: >
  Pushes bring b all data, and its digest equals that of a. It must take writes, although no stream from a ends.
  Found by seed 2 of long_pauses in the full world.
seed: 1

cluster:
  nodes: a b

timeline:
  - 0.9s  drop every step-end a -> b
  - 1s    put a k/1..10
  - 8s    put b k/11..20
  - 9s    heal

check:
  - count everywhere k/ is 20
