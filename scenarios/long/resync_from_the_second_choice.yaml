about: >
  c resyncs from b over a slow link, although it would now choose a. After each collection, b ignores the requests of c
  until c has its new handshake id. c must not take that for silence, and begin again with a.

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
  - 62.5s cut a -> c
  - 63s restart c
  - 67s heal
  - 80s put a fresh yes
  - 600s expect get c fresh is yes

check:
  - replicas agree within 300s
