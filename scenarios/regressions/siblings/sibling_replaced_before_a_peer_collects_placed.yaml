about: As sibling_replaced_before_a_peer_collects, in a partition.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, tombstone_grace: 20s, policies: s/=siblings }

timeline:
  - 0s  place s/=1x3
  - 3s  put c s/k first
  - 4s  snapshot b
  - 4s  get a s/k
  - 5s  put a s/k second saw=last
  - 6s  put c s/gone v
  - 7s  delete c s/gone
  - 12s crash a
  - 40s get c s/k
  - 40s crash b
  - 40s restart a
  - 41s put c s/k third saw=last
  - 42s crash c
  - 42s restore b
  - 42s restart b
  - 50s restart c

check:
  - get everywhere s/k is third
