about: >
  A node leaves while clients write.

cluster:
  nodes: a b c d
  config:
    placement: =8x2

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..40
  - 6s leave b
  - 14s stop workload

check:
  - count everywhere k/ is 40
