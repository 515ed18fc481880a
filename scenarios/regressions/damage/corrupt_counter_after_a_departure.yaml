about: >
  Node a leaves before b finds its own copy of a score corrupt. The checks must accept the loss that b reports. Found by seed
  9004783.
seed: 9004783

cluster:
  nodes: [a, b]

timeline:
  - 100ms redis b MULTI and ZRANK k m8 and DEL k and ZINCRBY k 4 cell and ZINCRBY k 8 cell and EXEC
  - 1.1s leave a
  - 1.1s corrupt b
