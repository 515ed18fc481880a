about: >
  The collector joins concurrent increments just before the replicas are compared. They get the time to fetch this write.
seed: 1

cluster:
  nodes: a b
  config: { probe_interval: 200ms, suspect_timeout: 1s, gossip_interval_min: 1s, gossip_interval_max: 2s, sync_interval: 2s, catchup_interval: 1s, tombstone_grace: 8s }

timeline:
  - 2s add a cell/k 1 ttl=24h
  - 2s add b cell/k 2 ttl=24h
  - 2s add a cell/hour 1 ttl=1h
  - 2104ms heal
