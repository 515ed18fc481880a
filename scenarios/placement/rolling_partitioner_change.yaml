about: >
  A cluster without rules gets partitions while clients write.

cluster:
  nodes: a b c d

workload: { keys: 24, rate: 10/s }

timeline:
  - 3s put a k/1..40
  - 5s place =8x2
  - 6s crash a
  - 6s restart a
  - 7s crash b
  - 7s restart b
  - 8s crash c
  - 8s restart c
  - 9s crash d
  - 9s restart d
  - 15s stop workload

check:
  - count everywhere k/ is 40
