about: >
  A restored node patches a transaction that both peers have truncated. One of them gets the parent back. A mirror receives the
  patch there and moves to the other. Both disks with the parent are then lost, so the mirror must start over.
seed: 1

cluster:
  nodes: b c d
  config: { tombstone_grace: 200ms, policies: h/2=history:prefer-local }

timeline:
  - 5s put c h/2 v0v0
  - 5.1s snapshot b
  - 5.1s put c h/2 v1
  - 9s crash b
  - 9s restore b
  - 9s isolate b
  - 9s restart b
  - 14s put b h/2 v2 offset=4
  - 15s drop 1st..500th sync-open b -> d
  - 15s drop 1st..500th sync-open d -> b
  - 15s drop 1st..500th sync-open c -> d
  - 15s drop 1st..500th sync-open d -> c
  - 15s heal
  - 18s isolate d
  - 22s watch c h/
  - 22.1s watch d h/
  - 22.2s crash b
  - 22.2s wipe b
  - 22.2s crash c
  - 22.2s wipe c
