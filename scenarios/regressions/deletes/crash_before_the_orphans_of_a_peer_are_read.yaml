about: >
  A resync orphans a write that had replaced a delete. The disk of the other node is judged first, and must not be blamed for that
  delete.
seed: 1

cluster:
  nodes: [a, b]
  config: { old_deletes: true }

timeline:
  - 1s isolate b
  - 1s delete b counts/visits
  - 1s put b counts/visits v1
  - 2.8s remove b
  - 2.8s delete a t/460
  - 7.8s heal
