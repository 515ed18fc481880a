about: >
  Node d is cut off and forgotten, and the others retire its origin. A client writes there, and its WAIT lasts until d has
  returned. It must count only the peers that have the write under its new dot.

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
  - 51s redis d SET late yes and WAIT 1 6000
  - 51s drop 1st..90th step d -> a
  - 51s drop 1st..90th step d -> b
  - 51s drop 1st..90th step d -> c
  - 52s heal
  - 58s crash d
  - 58s wipe d
  - 60s wait
