about: >
  Node c returns from a backup with a sibling that was replaced twice, and begins to resync from b. Then b loses its disk
  and adopts the same GC cut again. It has never seen the sibling now, so c must give that resync up and wait for a.
  Hazards: D25.

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s, sync_interval: 5s, stream_credit: 64, policies: s/=siblings }

network: { delay: 20ms..21ms }

timeline:
  - 3s  put a k/1..100
  - 15s put a s/k first
  - 16s snapshot c
  - 16s get a s/k
  - 17s put a s/k second saw=last
  - 18s put a k/0 v
  - 18.5s delete a k/0
  - 35s get a s/k
  - 36s put a s/k third saw=last
  - 37s crash c
  - 37s restore c
  - 37s cut a -> c
  - 37s cut c -> a
  - 38s restart c
  - 38.1s pause c
  - 38.1s crash b
  - 38.1s wipe b
  - 38.1s cut b -> c
  - 38.1s restart b
  - 39.5s heal
  - 39.5s isolate a
  - 39.5s resume c
  - 55s heal

check:
  - get everywhere s/k is third
