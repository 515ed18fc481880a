about: >
  As old_delete_returns_first, without evidence of single keys. Hazards: D23.

cluster:
  nodes: a b c d
  config: { old_deletes: true, tombstone_grace: 10s }

timeline:
  - 1s  put a other x
  - 2s  isolate b
  - 2s  isolate c
  - 3s  delete b k
  - 4s  put c k old
  - 5s  delete a k
  - 20s remove b
  - 20s remove c
  - 60s crash d       # delays the next collection
  - 60s heal
  - 60s isolate c
  - 75s heal
  - 90s restart d

check:
  - get everywhere k is absent
