about: >
  Two corruptions of one record at one moment draw the same bit. The second one must not flip it back, since the checks take the
  record for corrupt.
seed: 1

cluster: { nodes: a b c }
network: { delay: 1ms..5ms }
disks: { persist: 1ms..5ms }
timeline:
  - 0s put a k1 v1
  - 1s put a k1 v2
  - 1.01s corrupt a
  - 1.01s corrupt a k1

check:
  - get everywhere k1 is v2
