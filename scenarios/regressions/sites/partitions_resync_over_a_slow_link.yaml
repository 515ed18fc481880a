about: >
  c is restored from a backup, and resyncs its partitions. Each answer takes longer than all repetitions of its request. c must
  wait for it, and not begin again with the same peer.

cluster:
  nodes: a b c
  config:
    placement: =2x3
    tombstone_grace: 20s
    probe_interval: 24s
    suspect_timeout: 120s

timeline:
  - 300s put a k/1..20
  - 305s snapshot c
  - 306s delete a k/1..10
  - 600s crash c
  - 601s restore c
  - 602s set delay 1500ms
  - 603s restart c
  - 700s put a fresh yes
  - 710s isolate c
  - 711s expect get c fresh is yes
