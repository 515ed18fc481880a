about: >
  Node a gets a disk without members while its only seed node leaves unheard. An operator must take the seed out of its file.
  Found by seed 9109704.
seed: 9109704

cluster:
  nodes: [a, b]

timeline:
  - 1s isolate b
  - 1s leave b
  - 1s place =2x2
  - 1s crash a
  - 1s clone b a
  - 1s restart a
  - 11.6s put a k1 v1
