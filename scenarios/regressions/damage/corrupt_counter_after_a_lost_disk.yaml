about: >
  Node a loses its disk before b finds its own copy of a counter corrupt. The checks must accept the loss that b reports. Found
  by a variation.
seed: 175

cluster:
  nodes: [a, b]

timeline:
  - 0s place =1x2@site=x
  - 0s label a site=x
  - 0s label b site=x
  - 0s add a cell/k/k1 274877906944
  - 0s add a cell/k/k1 68719476736
  - 1s corrupt b cell/k/k1
  - 1s crash a
  - 1s wipe a
