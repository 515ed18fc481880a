about: >
  Node a loses its last edit with a corrupt record, and writes again before c returns with that edit. The two heads must not
  have one origin, because no patch could join them. Found by a variation.
seed: 116

cluster:
  nodes: [a, b, c]
  config:
    policies: k=history:prefer-network

timeline:
  - 10ms put a k1 v1
  - 1.01s crash b
  - 1.01s put a k1 v2
  - 1.02s crash c
  - 1.03s corrupt a k1
  - 1.03s restart b
  - 3.03s put a k1 v3
