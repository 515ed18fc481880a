about: >
  A stream brings node b a dot whose version has moved to a partition. Node c must hear of it before the next ping, which takes
  five minutes on a metered link. Found by a variation.
seed: 7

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
  - 0s put a k1 v1
  - 400ms cut c -> a
  - 400ms put c k1 v2
  - 400ms place =2x2
  - 400ms crash c
  - 400ms restart c
  - 400ms crash b
  - 400ms restart b
  - 37.4s get a k1
