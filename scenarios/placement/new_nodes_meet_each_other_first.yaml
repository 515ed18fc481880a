about: >
  The only node with the data is down. New nodes learn of each other before they know the cluster, and must not
  take the partitions as new.

cluster:
  nodes: a b
  later: c d e f
  config:
    placement: =8x1

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..20 ack=majority
  - 6s crash a
  - 9s set delay 1ms..100ms
  - 9s join c
  - 9s join d
  - 14s join e
  - 14s join f
  - repeat 12 every 100ms:
      - 20s get c k/1{n} read=majority

check:
  - count everywhere k/ is 20
