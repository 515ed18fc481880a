about: >
  A sibling is replaced twice while b copies, and b receives only the new values. If the nodes collected garbage now, the
  last write would not name the first value, and b could not tell the restored c that it is gone.
  Hazards: D25.

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s, sync_interval: 1h, gossip_interval: 500ms, stream_credit: 64, policies: s/=siblings }

network: { delay: 100ms..101ms }

timeline:
  - 3s  put a k/1..300
  - 15s put a s/k first
  - 16s put a s/gone v
  - 16.5s delete a s/gone
  - 30s snapshot c
  - 30s crash b
  - 30s wipe b
  - 31s restart b
  - 34s get a s/k
  - 35s put a s/k second saw=last
  - 35s put a s/gone v
  - 35.5s delete a s/gone
  - 50s get a s/k
  - 51s put a s/k third saw=last
  - 52s crash c
  - 52s restore c
  - 52s isolate a
  - 53s restart c
  - 65s heal

check:
  - get everywhere s/k is third
