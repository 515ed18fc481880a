about: >
  A node was restored from a backup, and changed deleted keys before its resync. Its new versions brought the old
  count and the old value back.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

timeline:
  - 2s  put a cell/deleted 1000
  - 2s  put a cell/login anna
  - 2s  put a cell/kept 100
  - 3s  add b cell/deleted 16
  - 3s  add b cell/kept 16
  - 5s  snapshot c
  - 6s  delete a cell/deleted
  - 6s  delete a cell/login
  - 15s crash c
  - 16s restore c
  - 16s isolate c
  - 17s restart c
  - 18s add c cell/deleted 1
  - 18s add c cell/kept 1
  - 18s expire c cell/login 24h
  - 19s expect get c cell/deleted is 1017
  - 20s heal

check:
  - replicas agree within 20s
  - get everywhere cell/deleted is 1
  - get everywhere cell/kept is 117
  - get everywhere cell/login is absent
