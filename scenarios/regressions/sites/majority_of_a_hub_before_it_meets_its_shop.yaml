about: >
  A hub confirms a write while it is still a cluster of its own. The checks must accept that the majority read of two tills
  misses the write (`limit:majority-lost`). Found by a variation.
seed: 209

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
  - 932ms put a k1 v1 ack=majority
  - 1.1s crash b
  - 1.1s get c k1 read=majority
