about: >
  A node moves its partitions to others. Then its disk is replaced by an older copy.

cluster:
  nodes: a b c
  config:
    placement: =8x1

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..40
  - 6s snapshot b
  - 6s crash b on partition-lost
  - 6s crash a
  - 6s capacity a 64
  - 6s restart a
  - 10s restore b
  - 10s restart b
  - 15s stop workload

check:
  - count everywhere k/ is 40
