about: >
  All clocks are ten years ahead while keys are deleted and the deletes collected. After the clocks are
  corrected, node c is restored from a backup that predates the deletes. The deleted keys stay deleted, and
  new writes win everywhere. Hazards: D13.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

clocks: { compared: false }

timeline:
  - 1s  put a k/1..20
  - 1s  put a size small
  - 2s  snapshot c
  - 3s  jump a +315360000s
  - 3s  jump b +315360000s
  - 3s  jump c +315360000s
  - 4s  delete b k/1..10
  - 4s  put b size large
  - 10s jump a -315360000s
  - 10s jump b -315360000s
  - 10s jump c -315360000s
  - 11s crash c
  - 12s restore c
  - 13s restart c
  - 15s put c k/1 again
  - 15s put a k/2 again
  - 15s put c late yes

check:
  - replicas agree within 30s
  - count everywhere k/ is 12
  - get everywhere size is large
  - get everywhere k/1 is again
  - get everywhere k/2 is again
  - get everywhere late is yes
