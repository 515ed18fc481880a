about: >
  A restored node patches a transaction that both peers have truncated. One of them gets the parent back. A mirror receives
  the patch there and moves to the other. Both disks with the parent are then lost, so the mirror must start over.

cluster:
  nodes: b c d
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    sync_interval: 10s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/2=history:prefer-network

timeline:
  - 5s delete c h/2
  - 5.1s snapshot b
  - 5.1s put c h/2 v1
  - 9s crash b
  - 9s restore b
  - 9s restart b
  - 9.01s put b h/2 v2 offset=4
  - 9.3s isolate d
  - 22s watch c h/
  - 22.1s watch d h/
  - 22.2s crash b
  - 22.2s wipe b
  - 22.2s crash c
  - 22.2s wipe c
