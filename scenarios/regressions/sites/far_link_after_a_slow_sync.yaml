about: >
  Node b needs 150 ms for a sync. Node a must still take their link for a far one, and probe it seldom. Found by seed 9007386.
seed: 3

cluster:
  nodes: [a, b]

sites:
  links:
    - b -> a rate=128kbit rtt=400ms

timeline:
  - 0s slow-disk b 150ms
  - 2.5s put a k1 v1
