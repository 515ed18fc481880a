about: >
  The oldest node writes a large value with a short life, and drops it while it is cut off. The lasting value with the same
  timestamp is a write that it had not seen, and stays.

cluster: { nodes: a b, config: { tombstone_grace: 200ms } }
clocks: { granularity: 100ms }

timeline:
  - 3s isolate a
  - 8s put a color red size=2000 ttl=1s
  - 8s put b color blue
  - 25s heal

check:
  - get everywhere color is blue
