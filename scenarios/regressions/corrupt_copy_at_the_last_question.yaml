about: >
  Node a leaves, and asks d whether it has everything. Meanwhile, d finds its copy corrupt. Node a must keep the only sound one.

cluster:
  nodes: [a, d]

network: { delay: 100ms }

timeline:
  - 0s place =1x1
  - 15s put a k v
  - 20s leave a
  - 21.63s corrupt d k
  - 21.64s read d k
  - 40s get d k
