about: >
  A copy of a becomes a cluster of its own. An export of it is imported into the first one.

cluster: { nodes: a b, later: x }

timeline:
  - 3s copy a x
  - 10s put x k v
  - 11s export x ""
  - 12s import a

check:
  - get everywhere k is v
