about: >
  Three nodes join while one of three replicas is down.

cluster:
  nodes: a b c
  later: d e f
  config:
    placement: =8x3

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..40
  - 6s crash c
  - 6s join d
  - 6s join e
  - 6s join f
  - 25s restart c

check:
  - count everywhere k/ is 40
