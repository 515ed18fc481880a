about: >
  Node d is cut off and forgotten, and the others retire its origin. d goes on writing under that origin. In its resync, it
  must give the write a new dot, or the others take it as seen. No sync session runs that could repair this.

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
  - 50s put d late yes
  - 52s heal
  - 58s expect get a late is yes

check:
  - get everywhere late is yes
