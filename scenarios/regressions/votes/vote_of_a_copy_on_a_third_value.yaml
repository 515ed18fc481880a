about: >
  Three nodes write at the same moment. The fourth copies two of the values together, and abstains between them. It must
  not vote for their winner against the third.

seed: 2

cluster:
  nodes: a b c d

network: { delay: 1ms..5ms }
clocks: { granularity: 1ms }
disks: { persist: 1ms..5ms }

timeline:
  - 3s partition b | d | c | a
  - 3s put b cell/k v1
  - 3s put c cell/k v2
  - 3s put a cell/k v3
  - 8s crash c
