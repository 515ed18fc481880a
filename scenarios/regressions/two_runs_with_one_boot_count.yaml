about: >
  Node b starts with an empty disk, and then from a backup. Both runs announce the same boot count in the partition, one
  outside its quorum and one inside. The digests of the tables are equal, but the nodes must agree on one record. Otherwise
  they know different quorums for ever. From seed 17203565 with placement.

seed: 123

cluster:
  nodes: a b c
  config: { placement: [=1x3] }

network: { delay: 50ms..51ms, loss: 15% }

timeline:
  - 5s  put a k v
  - 8s  crash b
  - 8s  restart b
  - 9s  snapshot b
  - 10s crash b
  - 10s wipe b
  - 11s restart b
  - 11.4s crash b
  - 11.4s restore b
  - 11.4s restart b
  - 20s crash c
  - 20s wipe c
  - 21s restart c
