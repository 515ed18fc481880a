about: >
  A flush fails just before the faults end, and the node would notice it after that. The harness ordered this error,
  so it is no failure of the node. From seed 17130978 in the full world.

cluster:
  nodes: a b

timeline:
  - 2s put a k/1..2
  - 2.3s crash a io-error
  - 3.808s put a k v
