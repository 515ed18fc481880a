about: >
  c has garbage-collected, so its token no longer names the first value as replaced. The client writes with it at b, which has
  returned with a backup of that value. a takes this write, and has never heard of the collection.
seed: 7

cluster:
  nodes: a b c
  config: { sync_interval: 1s, tombstone_grace: 20s, policies: s/=siblings }

timeline:
  - 3s  put c s/k first
  - 4s  snapshot b
  - 4s  get a s/k
  - 5s  put a s/k second saw=last
  - 6s  put c s/gone v
  - 7s  delete c s/gone
  - 12s crash a
  - 40s get c s/k
  - 41s crash b
  - 41s crash c
  - 41s restore b
  - 42s restart a
  - 42s restart b
  - 42.01s put b s/k third saw=last
  - 50s restart c

check:
  - get everywhere s/k is third
