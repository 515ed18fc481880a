about: >
  Node a leaves, and asks d whether it has everything. Meanwhile, d finds its copy corrupt, and the repair is lost on its way.
  Node a must keep the only sound copy.

cluster:
  nodes: [a, d]

network: { delay: 100ms }

timeline:
  - 0s place =1x1
  - 15s put a k v
  - 20s leave a
  - 21.65s drop every read-reply a -> d
  - 21.65s drop every step a -> d
  - 21.65s drop every step-end a -> d
  - 21.65s corrupt d k
  - 21.651s read d k
  - 25s heal
  - 40s get d k is v
