about: >
  The disk of c is a backup from before a garbage-collected delete, so c resyncs over a slow link. Meanwhile values expire,
  and the other nodes wait with their collection for five minutes only. The resync goes on after a collection instead of
  starting again.

cluster:
  nodes: a b c
  config:
    tombstone_grace: 20s
    probe_interval: 12s
    suspect_timeout: 60s
    gossip_interval_min: 60s
    gossip_interval_max: 60s

timeline:
  - repeat 5 every 100ms:
    - 1s put a k/{n}/1..10000
  - repeat 10 every 100ms:
    - 2s put a soon/{n} x ttl=3{n}0s
  - 5s snapshot c
  - 6s delete a k/0/1
  - 60s crash c
  - 61s restore c
  - 62s set delay 900ms
  - 63s restart c
  - 80s put a fresh yes
  - 600s expect get c fresh is yes

check:
  - replicas agree within 300s
