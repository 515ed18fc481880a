about: >
  Siblings fill the disks while a ship is away, and expire. The nodes drop them, and take values again. A sibling that the ship
  has written meanwhile stays.
cluster:
  nodes: a b ship
  config: { disk_size: 200000, tombstone_grace: 5s, policies: cart/=siblings }
timeline:
  - 5s put a cart/kept old size=5000 ttl=10s
  - 6s isolate ship
  - 7s put ship cart/kept new
  - 8s put a cart/1..10 size=5000 ttl=10s
  - 9s put b cart/1..30 size=5000 ttl=10s
  - 10s put b more v expect 503
  - 40s put b more/1..20 size=5000 expect 200
  - 42s heal
check:
  - count everywhere cart/ is 1
  - get everywhere cart/kept is new
