about: >
  A record of each policy is corrupt at a, and the only peer that answers has missed their last writes. Neither a listing nor the
  changes of a may show those old values. Both have the new ones once c is back.

cluster:
  nodes: a b c
  config:
    policies: k/s=siblings k/h=history k/n=counter
timeline:
  - 3s put a k/p old ack=3
  - 3s put a k/s old ack=3
  - 3s put a k/h old ack=3
  - 3s incr a k/n 1
  - 5s crash b
  - 5.5s get a k/s
  - 6s put a k/p new ack=2
  - 6s put a k/s new ack=2 saw=last
  - 6s put a k/h new ack=2
  - 6s incr a k/n 1
  - 7s watch a k/ is 4
  - 9s crash c
  - 11s corrupt a k/p
  - 11s corrupt a k/s
  - 11s corrupt a k/h
  - 11s corrupt a k/n
  - 12s restart b
  - 25s list a k/ is 4
  - 26s watch a k/
  - 27s watch a k/ limit=9
  - 30s restart c
  - 45s watch a k/

check:
  - get everywhere k/p is new
  - get everywhere k/s is new
  - get everywhere k/h is new
  - get everywhere k/n is 2
