about: >
  The clock of a single node is a day ahead for a while. It hides a living value, but must not remove it.
seed: 1
cluster: { nodes: a, config: { tombstone_grace: 1s } }
clocks: { compared: false }

timeline:
  - 3s put a session v ttl=9000s
  - 5s skew a +24h
  - 20s skew a +0s
  - 25s wait
