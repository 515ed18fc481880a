about: >
  Node d is cut off while two values collide, and while their sides meet. The pipe to d has kept the push of red. When it arrives, d must
  not vote for red: it had no value before the sides met.
seed: 13

cluster: { nodes: a b c d }
sites: { links: [a b c -> d rtt=100ms, a b <-> c, a <-> b] }
clocks: { granularity: 100ms }

timeline:
  - 5s partition a | b c | d
  - 7550ms put a k red
  - 7550ms put b k blue
  - 10s partition a b c | d
  - 20s heal
  - 30s wait

check:
  - get everywhere k is blue
