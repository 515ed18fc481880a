about: >
  The clock of a node is a year ahead for a moment, and the node writes a key. After the clock was corrected, every
  value with a time to live looked expired on this node until its next write.

cluster:
  nodes: a b
clocks: { compared: false }

timeline:
  - 1s jump a +8760h
  - 1s put a x ahead
  - 2s jump a -8760h
  - 3s put b lock mine ttl=60s
  - 5s expect get a lock is mine
  - 70s expect get a lock is absent

check:
  - replicas agree within 20s
