about: >
  Like `mirror_of_a_patch_without_its_parent`, with placement rules.

cluster:
  nodes: b c
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    sync_interval: 10s
    catchup_interval: 1s
    tombstone_grace: 200ms
    placement: [=1x2]
    policies: h/2=history:prefer-network

timeline:
  - 5s delete c h/2
  - 5.1s snapshot b
  - 5.1s put c h/2 v1
  - 9s crash b
  - 9s restore b
  - 9s restart b
  - 9.01s put b h/2 v2 offset=4
  - 9.3s watch b h/
  - 9.4s watch c h/
  - 9.5s crash b
  - 9.5s wipe b
