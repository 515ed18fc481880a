about: >
  Disks fail while nodes take writes: a sync reports an error, and a disk fills up in the middle of a turn and
  has space again later. The process ends each time. After the restart every acknowledged write is there, and
  no turn is applied partially. Hazards: M47, M97, M104, M107.

cluster:
  nodes: a b c

disks: { persist: 1ms..5ms, spikes: 2% }

workload: { clients: 2, keys: 20, rate: 30/s }

# A node refuses writes during its first copy, so the steps begin after it.
timeline:
  - 6s  put a k/1..20
  - 7s  crash b io-error
  - 8s  put a k/21..40
  - 9s  restart b
  - 10s crash a disk-full
  - 10s put b k/41..60
  - 12s restart a
  - 13s crash c io-error
  - 13s crash b disk-full
  - 14s put a last word
  - 15s restart b
  - 16s restart c
  - 17s stop workload

check:
  - replicas agree within 20s
  - get everywhere last is word
  - get everywhere k/60 is found
