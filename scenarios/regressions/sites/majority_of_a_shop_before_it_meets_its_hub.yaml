about: >
  Two tills confirm a write while their hub is still a cluster of its own. The checks must accept that its majority read misses
  the write (`limit:majority-lost`). Found by a variation.
seed: 174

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
  - 700ms put b k1 v1 ack=majority
  - 900ms get a k1 read=majority
  - 1.1s crash b
