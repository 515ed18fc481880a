about: >
  A paused hub and its shop each found a cluster, and then a partition. The checks must accept that their majorities differ
  (`limit:majority-lost`). Found by a variation.
seed: 297

cluster:
  nodes: [a, b, c]

sites:
  links:
    - b -> a rate=128kbit rtt=700ms
    - c -> a rate=128kbit rtt=700ms
    - b <-> c rate=1000000kbit rtt=2ms
  metered: [b, c]
  private: []
  away: []

timeline:
  - 0s place =2x1
  - 100ms put b k1 v1 ack=majority
  - 100ms pause a
  - 1.8s get a k1 read=majority
