about: >
  c restores a value whose delete was garbage-collected. The peer of its resync has a later tombstone, which may never
  reach c. The resync itself must remove the value. From seed 16518461.

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s }

timeline:
  - 2s put a k red
  - 3s snapshot c
  - 4s delete a k
  - 15s crash b
  - 15s crash c
  - 16s delete a k
  - 17s restore c
  - 17s restart c
  - 17s isolate c on pull
  - 20s expect get c k is absent
