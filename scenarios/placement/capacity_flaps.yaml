about: >
  The capacity of a node changes each second.

cluster:
  nodes: a b c
  config:
    placement: =8x2

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put b k/1..40
  - repeat 8 every 2s:
      - 6s crash a
      - 6s capacity a 4
      - 6s restart a
      - 7s crash a
      - 7s capacity a 1
      - 7s restart a

check:
  - count everywhere k/ is 40
