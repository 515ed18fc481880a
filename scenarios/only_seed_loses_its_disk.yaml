about: >
  All nodes have the same file, whose only seed node loses its disk. It listens for its members before it takes itself for a new
  cluster, so its empty disk is no majority.

cluster: { nodes: a b c, config: { seed_nodes: [a] } }

timeline:
  - 5s put a price real ack=3 expect 200
  - 6s crash a
  - 7s wipe a
  - 12s restart a
  - 12.001s get a price read=majority
  - 12.002s read a price
  - 12.003s put a order first ack=majority

check:
  - get everywhere price is real
  - event a quorum-founded is 1
