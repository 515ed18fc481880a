about: >
  A node began to copy the data of its only peer, whose disk was then lost. Nothing was left to copy, and the node waited
  for it for ever.
seed: 1

cluster:
  nodes: a
  later: b

timeline:
  - 1s put a k red
  - 2s isolate a on step
  - 2s join b
  - 4s crash a
  - 4s wipe a
  - 4s heal
  - 5s restart a
  - 20s list b "" is 0
