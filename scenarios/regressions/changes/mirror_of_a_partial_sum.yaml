about: >
  Node a loses the version of a counter, increments it, and shows the partial sum to a mirror. That must get the whole sum after
  the repair.
seed: 81

cluster:
  nodes: [a, b]

timeline:
  - 1.1s put b c/1 +20
  - 1.1s watch a "" limit=1
  - 1.199s delay 1st ping a -> b by 1s
  - 1.2s corrupt a c/1
  - 1.2s put a c/1 +1
  - 1.2s crash a
  - 1.2s restart a
  - 1.2s watch a c/1
