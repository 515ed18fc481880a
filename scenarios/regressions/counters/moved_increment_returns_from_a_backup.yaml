about: >
  Node d runs alone, with a clock that gives it an origin which the others have retired. A resync moves its increment to a lasting
  origin. A backup from before then brings it back under its first origin. It must count once.
seed: 1

cluster:
  nodes: a b d
  config: { forget_after: 8s, tombstone_grace: 1s, gossip_interval: 500ms, stream_credit: 64 }
clocks: { compared: false }

timeline:
  - 3s  crash d
  - repeat 8 every 4s:
      - 17s put a color red
      - 18s crash b
      - 19s restart b
      - 20s put b shape round
  - 49s wipe d
  - 49s configure d seed_nodes ""
  - 49s isolate d
  - 49s jump d -50s
  - 49s restart d
  - 50s add d n 8
  - 51s snapshot d
  - 52s heal
  - 52s configure a seed_nodes d
  - 53s crash a
  - 53s restart a
  - 92s crash d
  - 92s restore d
  - 92s configure d seed_nodes a
  - 92s restart d
check:
  - get everywhere n is 8
