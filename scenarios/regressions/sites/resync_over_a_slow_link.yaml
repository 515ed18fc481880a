about: >
  c is restored from a backup and resyncs. Each answer takes longer than all repetitions of its request. c must wait for
  it, and not begin again with the same peer.

cluster:
  nodes: a b c
  config:
    tombstone_grace: 20s
    probe_interval: 24s
    suspect_timeout: 120s

timeline:
  - 10s put a k/1..2
  - 15s snapshot c
  - 16s delete a k/1
  - 70s crash c
  - 71s restore c
  - 72s set delay 1500ms
  - 73s restart c
  - 130s put a fresh yes
  - 140s expect get c fresh is yes
  - 141s expect get c k/1 is absent
