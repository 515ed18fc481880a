about: >
  c writes histories while it is removed, and the other owners retire their origin. One mirror moves to c, and one to d, which
  has copied the partition since.

cluster:
  nodes: a b c
  later: d
  config: { sync_interval: 1s, tombstone_grace: 1s, stream_credit: 1000, policies: h/=history }

timeline:
  - 0s  place =1x4
  - 3s  isolate c
  - 3s  put c h/x/1 late
  - 3s  put c h/y/1 late
  - 8s  remove c
  - 9s  put a k/1..10
  - 10s put b k/11 v
  - 11s crash a
  - 11s restart a
  - 12s put a k/12 v
  - 13s crash b
  - 13s restart b
  - 14s put b k/13 v
  - 15s crash a
  - 15s restart a
  - 16s put a k/14 v
  - 24s watch a h/x/ is 0
  - 24s watch a h/y/ is 0
  - 25s heal
  - 25s crash c
  - 25s restart c
  - 35s join d
  - 40s put a k/21..99
  - 45s watch c h/x/ is 1
  - 45s watch d h/y/ is 1
