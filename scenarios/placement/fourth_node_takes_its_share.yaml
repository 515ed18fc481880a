about: >
  A new node takes its share while clients write.

cluster:
  nodes: a b c
  later: d
  config:
    placement: =8x3

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..40
  - 8s join d
  - 16s stop workload

check:
  - count everywhere k/ is 40
