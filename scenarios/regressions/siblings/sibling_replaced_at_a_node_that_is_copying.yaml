about: >
  Node d has adopted a GC cut and copied the second value when a and b lose their disks. That value is now the only proof that the
  first one was replaced, so a write at d must go on naming it. c returns with a backup of it. From seed 17524675.
  Hazards: D25.

cluster:
  nodes: a b c
  later: d
  config: { tombstone_grace: 1s, sync_interval: 1h, gossip_interval: 500ms, stream_credit: 64, policies: s/=siblings }

network: { delay: 100ms..101ms }

timeline:
  - 4s  put a s/k first
  - 16s snapshot c
  - 18s get a s/k
  - 19s put a s/k second saw=last
  - 20s put a z/0..100
  - 21s delete a z/0
  - 57s crash c
  - 57s restore c
  - 57s crash b
  - 57s isolate d
  - 57s join d
  - 59s put d own v
  - 60s heal
  - 65s crash a
  - 65s wipe a
  - 65s wipe b
  - 66s expect get d s/k is second
  - 66s get d s/k
  - 80s put d s/k third saw=last
  - 81s restart c

check:
  - get everywhere s/k is third
