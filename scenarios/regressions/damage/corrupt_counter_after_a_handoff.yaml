about: >
  Node a hands off a counter before b finds its own copy corrupt. The checks must accept the loss that b reports. Found by seed
  9003785.
seed: 9003785

cluster:
  nodes: [a, b]

timeline:
  - 0s place =1x2@site=x
  - 0s label a site=x
  - 0s label b site=x
  - 0s add a cell/k/k1 274877906944
  - 0s add a cell/k/k1 68719476736
  - 1s corrupt b cell/k/k1
  - 1s label a site=y
  - 1s crash a
