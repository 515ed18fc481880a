about: A node misses a delete, and must not bring the value back.
cluster: { nodes: a b c }
timeline:
  - 1s put a color red
  - 2s crash c
  - 3s delete b color
  - 9s restart c
check:
  - get everywhere color is absent
