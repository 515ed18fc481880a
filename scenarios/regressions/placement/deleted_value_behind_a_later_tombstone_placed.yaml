about: >
  `deleted_value_behind_a_later_tombstone` with placement rules. The fault waits until the resync of the partition has begun.

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s, placement: [=1x3] }

timeline:
  - 2s put a k red
  - 3s snapshot c
  - 4s delete a k
  - 15s crash b
  - 15s crash c
  - 16s delete a k
  - 17s restore c
  - 17s restart c
  - 17.025s isolate c on pull
  - 20s expect get c k is absent
