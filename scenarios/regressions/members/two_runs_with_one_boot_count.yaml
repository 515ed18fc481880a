about: >
  Node b starts with an empty disk, and then from a backup. Both runs announce the same boot count in the partition, one outside
  its quorum and one inside. The digests of the tables are equal, but the nodes must agree on one record. Otherwise they know
  different quorums for ever.
seed: 215

cluster:
  nodes: [a, b, c]

network: { delay: 50ms..51ms, loss: 15%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }

timeline:
  - 0s place =1x3
  - 5s put a k v
  - 8s crash b
  - 8s restart b
  - 9s snapshot b
  - 10s crash b
  - 10s wipe b
  - 10.012s read b k
  - 10.062s apply b put k x701 if=read
  - 11s restart b
  - 11.4s crash b
  - 11.4s restore b
  - 11.4s restart b
  - 20s crash c
  - 20s wipe c
  - 21s restart c
