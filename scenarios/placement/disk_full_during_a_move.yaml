about: >
  The disk of a new node is full before the node has received its partitions.

cluster:
  nodes: a b
  later: c
  config:
    placement: =8x1

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..40
  - 6s join c
  - repeat 6 every 1s:
      - 6600ms crash c disk-full
      - 7s restart c

check:
  - count everywhere k/ is 40
