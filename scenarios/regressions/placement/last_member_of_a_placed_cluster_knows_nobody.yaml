about: >
  Node a gets a disk without members after its only seed node has left. It cannot know that it is the last one, so an operator
  must take the seed out of its file. Found by seed 9109704.
seed: 9109704

cluster:
  nodes: [a, b]

timeline:
  - 100ms leave b
  - 100ms place =2x2
  - 110ms crash a
  - 110ms clone b a
