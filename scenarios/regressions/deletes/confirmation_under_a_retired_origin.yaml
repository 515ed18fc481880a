about: >
  Node d is cut off and forgotten, and the others retire its origin. Its next write waits for a second copy when it returns. The
  peers seem to have all dots of that origin, but must not count as copies.

cluster:
  nodes: a b c d
  config: { forget_after: 8s, tombstone_grace: 1s, sync_interval: 1h, gossip_interval: 500ms, stream_credit: 64 }

timeline:
  - 2s  put d first yes
  - 3s  isolate d
  - repeat 8 every 4s:
      - 17s put a color red
      - 18s crash b
      - 19s restart b
      - 20s put b shape round
  - 51s put d late yes ack=2
  - 51s drop 1st..90th step d -> a
  - 51s drop 1st..90th step d -> b
  - 51s drop 1st..90th step d -> c
  - 52s heal
  - 58s crash d
  - 58s wipe d
  - 60s wait
