about: >
  A node began to copy the data of its only peer, whose disk was then lost. Nothing was left to copy, and the node waited
  for it for ever.
seed: 5

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 18.5% }
disks: { persist: 1ms..5ms }

timeline:
  - 0s place =4 c/=1@site=x
  - 0s put a k1 v1
  - 1s crash a
  - 1s wipe a
