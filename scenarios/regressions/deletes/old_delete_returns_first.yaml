about: >
  Seed 15714864. Two removed nodes return after a has deleted two keys and collected the tombstones. b brings older deletes
  of them, one with a later increment. The values of c beat these, but not the deletes of a, and must not return.
  Hazards: D23.

cluster:
  nodes: a b c d
  config: { tombstone_grace: 10s }

timeline:
  - 1s  put a other x
  - 2s  isolate b
  - 2s  isolate c
  - 3s  delete b k
  - 3s  delete b cell/n
  - 4s  put c k old
  - 4s  put c cell/n 100
  - 5s  delete a k
  - 5s  delete a cell/n
  - 6s  add b cell/n 1
  - 20s remove b
  - 20s remove c
  - 60s crash d       # delays the next collection
  - 60s heal
  - 60s isolate c
  - 75s heal
  - 90s restart d

check:
  - get everywhere k is absent
  - get everywhere cell/n is 1
