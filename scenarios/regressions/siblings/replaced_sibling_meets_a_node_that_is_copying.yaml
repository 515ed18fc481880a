about: >
  Node c returns from a backup with a sibling that was replaced twice. The last write does not name it, because it is in a
  GC cut. c reaches only b, which has adopted that cut and is still copying. b has never seen the sibling and would let
  it stay, so c must wait for a. From seed 17030528.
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
  - 37s crash b
  - 37s wipe b
  - 38s restart b
  - 39.5s isolate a
  - 40s restart c
  - 55s heal

check:
  - get everywhere s/k is third
