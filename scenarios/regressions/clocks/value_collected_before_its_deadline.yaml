about: >
  The nodes collect a delete, so their GC cuts have the dot of a value with a deadline, too. That value must stay until then.
  Hazards: D22.
seed: 1

cluster:
  nodes: a b
  config: { probe_interval: 200ms, tombstone_grace: 1s }
timeline:
  - 1s delete a gone
  - 1s put a session open ttl=50s
  - 20s expect get a session is open
  - 20s expect get b session is open
  - 55s expect get a session is absent
