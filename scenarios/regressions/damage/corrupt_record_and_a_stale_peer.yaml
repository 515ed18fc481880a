about: >
  The record of k is corrupt at a, and the only peer that answers has missed its last write. Node a must not serve that old
  value.

cluster: { nodes: a b c }
timeline:
  - 3s put a k old ack=3
  - 5s crash b
  - 6s put a k new ack=2
  - 7s read a k is new
  - 9s crash c
  - 11s corrupt a k
  - 12s restart b
  - 25s read a k
  - 30s wait

check:
  - get everywhere k is new
