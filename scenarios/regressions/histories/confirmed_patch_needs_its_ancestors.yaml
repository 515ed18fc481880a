about: >
  The pushes of a local patch are lost, and a patch with a majority follows. A peer counts only once it has both, because it shows
  neither before. The writer's disk is then lost.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network } }

timeline:
  - 3s put a doc ---- ack=3
  - 5s drop push a -> b
  - 5s drop push a -> c
  - 5s drop every repair a -> b
  - 5s drop every repair a -> c
  - 5s put a doc L offset=0
  - 5020ms put a doc M offset=3 ack=majority expect 200
  - 7s crash a
  - 7s wipe a
  - 8s heal
  - 9s restart a

check:
  - get everywhere doc is L--M
