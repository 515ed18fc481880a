about: >
  c writes histories before any other node knows it, and the others retire the generation of its origin. The transactions keep
  their dots, which the cursors from a seem to contain. One mirror moves to c, and one to b. Found by seed 14721644.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, tombstone_grace: 1s, stream_credit: 1000, policies: h/=history }

timeline:
  - 0s  isolate c
  - 2s  put c h/x/1 late
  - 2s  put c h/x/2 late
  - 2s  put c h/y/1 late
  - 5s  put a k/1..10
  - 6s  put b k/11 v
  - 7s  crash a
  - 7s  restart a
  - 8s  put a k/12 v
  - 9s  crash b
  - 9s  restart b
  - 10s put b k/13 v
  - 11s crash a
  - 11s restart a
  - 12s put a k/14 v
  - 20s watch a h/x/ is 0
  - 20s watch a h/y/ is 0
  - 21s heal
  - 35s put a k/21..99
  - 40s watch c h/x/ is 2
  - 40s watch b h/y/ is 1
