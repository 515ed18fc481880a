about: >
  A node starts with an empty disk, and a client reads before its seed node has answered. It waits for that answer.

seed: 1

cluster:
  nodes: a b

timeline:
  - 2s put a k value
  - 3s crash b
  - 3s wipe b
  - 3s restart b
  - 3s get b k
