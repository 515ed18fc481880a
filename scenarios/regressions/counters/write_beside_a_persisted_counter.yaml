about: >
  A write with a deadline beats a concurrent PERSIST, and its deadline also ends the increment. The checks must accept it. Found
  by seed 8700712.
seed: 8700712

cluster:
  nodes: [a, b]

timeline:
  - 1s partition a | b
  - 1.01s add b cell/mixed 32
  - 1.02s expire b cell/mixed never
  - 1.02s put a cell/mixed 8796093022208 ttl=16.3279s
  - 1.03s delete b k1
