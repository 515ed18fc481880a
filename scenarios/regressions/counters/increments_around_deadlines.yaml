about: >
  Node b missed the renewal of a deadline, and its next increment wiped the count. It also missed the deadline of
  another key, which then ended its later increments.

cluster:
  nodes: a b
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

timeline:
  - 2s  add a cell/renewed 1 ttl=8s
  - 2s  add a cell/missed 1
  - 4s  partition a | b
  - 5s  expire a cell/renewed 24h
  - 5s  expire a cell/missed 2s
  - 6s  add b cell/renewed 2
  - 12s add b cell/renewed 4
  - 12s add b cell/missed 2
  - 13s expect get b cell/renewed is 4
  - 14s heal
  - 30s expect get a cell/missed is 2

check:
  - replicas agree within 20s
  - get everywhere cell/renewed is 7
  - get everywhere cell/missed is 2
