about: >
  Node a gets a later write of a corrupt record from b, which has never seen the lost one, and shows the key as corrupt. When c returns,
  a learns that it has the newest write. No entry of its log tells that to the mirror.

cluster: { nodes: a b c }
timeline:
  - 3s partition a c | b
  - 4s put a k lost ack=2
  - 6s put b k newest
  - 7s crash c
  - 8s corrupt a k
  - 9s read a k
  - 12s heal
  - 25s watch a "" is 1
  - 30s restart c
  - 45s watch a ""

check:
  - get everywhere k is newest
