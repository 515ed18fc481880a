about: >
  Only c has all data, and the cluster has no quorum yet. a has the recent keys when c crashes. b then copies all that a has.
  Neither may call the old keys absent or leave them out of a listing, and a must not found the quorum. Found by seed 14100015.

cluster:
  nodes: a c
  later: b
  config: { probe_interval: 5s, gossip_interval: 200ms, stream_credit: 2048, bootstrap_window: 1s }

network: { delay: 25ms }

timeline:
  - 300ms  crash a
  - 400ms  put c old/1..60
  - 2s     put c new v
  - 2100ms restart a
  - 2360ms crash c
  - 5s     join b
  - 9s     list b old/ is unavailable
  - 10s    read b old/60 is unavailable
  - 10s    read a old/60 is unavailable
  - 20s    list b old/ is unavailable
  - 20s    list a old/ is unavailable
  - 40s    restart c

check:
  - replicas agree within 60s
  - count everywhere old/ is 60
