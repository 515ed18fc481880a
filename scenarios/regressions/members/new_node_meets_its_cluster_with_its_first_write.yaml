about: >
  A new node that had taken a write ended its search as the last step of a turn, and left the timer of its copy due.
seed: 31018289

cluster:
  nodes: [a, b, c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    tombstone_grace: 5s

network: { delay: 5ms }

timeline:
  - 3s crash a
  - 3s crash b
  - 3s crash c
  - 3.635s wipe a
  - 3.635s restart a
  - 4s wipe b
  - 4s isolate d
  - 5s restart b
  - 8s delete b k
  - 9s crash a
  - 16s heal
  - 16s isolate b
  - 16s restart a
  - 19s crash d
  - 19s crash a
  - 20s heal
  - 20s restart a
  - 30s restart d
  - 30s restart c
