about: >
  The owner of a partition changes and changes back, with shorter and longer pauses, while one node does not hear
  of it.

cluster:
  nodes: a b c
  config:
    placement: =4x1

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..20
  - 6000ms crash b
  - 6000ms capacity b 64
  - 6000ms restart b
  - 6000ms partition a | b c
  - 6001ms crash b
  - 6001ms capacity b 1
  - 6001ms restart b
  - 6002ms heal
  - 6003ms crash b
  - 6003ms capacity b 64
  - 6003ms restart b
  - 6003ms partition a | b c
  - 6023ms crash b
  - 6023ms capacity b 1
  - 6023ms restart b
  - 6043ms heal
  - 6063ms crash b
  - 6063ms capacity b 64
  - 6063ms restart b
  - 6063ms partition a | b c
  - 6163ms crash b
  - 6163ms capacity b 1
  - 6163ms restart b
  - 6263ms heal
  - 6363ms crash b
  - 6363ms capacity b 64
  - 6363ms restart b
  - 6363ms partition a | b c
  - 6863ms crash b
  - 6863ms capacity b 1
  - 6863ms restart b
  - 7363ms heal
  - 7863ms crash b
  - 7863ms capacity b 64
  - 7863ms restart b
  - 7863ms partition a | b c
  - 10363ms crash b
  - 10363ms capacity b 1
  - 10363ms restart b
  - 12863ms heal

check:
  - count everywhere k/ is 20
