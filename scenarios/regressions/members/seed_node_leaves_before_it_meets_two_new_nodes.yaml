about: >
  The only seed node leaves before it has met the others. They wait for it, until their operator takes it out of their files.

cluster:
  nodes: a b
  later: new1

timeline:
  - 100ms leave b
  - 100ms place =2x2
  - 110ms crash a
  - 110ms clone b a
  - 1.157s join new1
