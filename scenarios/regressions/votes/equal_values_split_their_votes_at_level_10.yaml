about: >
  At level 10, three authors of one value each have one vote, and two nodes have another value. That one wins.

cluster: { nodes: a b c d e, config: { max_cluster_level: 10 } }
clocks: { granularity: 100ms }

timeline:
  - 4s partition a b | c | d | e
  - 5s put a k red
  - 5s put c k blue
  - 5s put d k blue
  - 5s put e k blue
  - 8s heal
  - 20s wait

check:
  - get everywhere k is red
