about: >
  Node c patches a value while it is removed, and the others truncate that value. It returned and left before a sync
  session had sent the value, so the patch stayed hidden for ever.
seed: 1

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s, sync_interval: 30s, policies: h=history:local-over-network }

timeline:
  - 2s put b h red
  - 3s isolate c
  - 5s crash c
  - 6s remove c
  - 7s put b h blue
  - 15s restart c
  - 16s put c h dish offset=3
  - 17s heal
  - 20s leave c
