about: >
  Node c leaves unheard, so a and b collect at different times. Their sync sessions must not bring the tombstones back.
seed: 19

cluster:
  nodes: [a, b]
  later: [c]

timeline:
  - 0s join c
  - 1s add b cell/c/renewed 8 ttl=22.5766s
  - 1.1s cut a -> c
  - 1.1s cut b -> c
  - 4.1s leave c
  - 14.1s delete b k1
