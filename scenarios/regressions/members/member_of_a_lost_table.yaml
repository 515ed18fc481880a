about: >
  a and b lose their disks, and with them the other members. b garbage-collects a delete, and only then hears of c, which
  is down. The checks must not count c as a member that b knew. Found by seed 15090914.

cluster:
  nodes: a b c d
  config: { probe_interval: 200ms, suspect_timeout: 1s, tombstone_grace: 5s }

network: { delay: 5ms }

timeline:
  - 3s  crash a
  - 3s  crash b
  - 3s  crash c
  - 4s  wipe a
  - 4s  wipe b
  - 4s  isolate d
  - 5s  restart a
  - 5s  restart b
  - 8s  delete b k
  - 9s  crash a
  - 16s heal
  - 16s isolate b
  - 16s restart a
  - 19s crash d
  - 19s crash a
  - 20s heal
  - 20s restart a
  - 30s restart d
  - 30s restart c
