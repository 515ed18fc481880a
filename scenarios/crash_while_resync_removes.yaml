about: >
  Node c returns from a backup with keys that were deleted since. It loses its power after it has adopted the GC cut
  and removed a part of them. No handshake shows any more that it is stale, so it has to remove the rest by itself.
  Hazards: D18.

cluster:
  nodes: a c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms }
disks: { persist: 2ms }

timeline:
  - 2s  put a k/1..2500
  - 4s  snapshot c
  - 5s  delete a k/1..2500
  - 15s crash c
  - 16s restore c
  - 17s restart c
  - 17s slow c x20
  - 18500ms crash c
  - 19s restart c
  - 19s slow c x1

check:
  - count everywhere k/ is 0
