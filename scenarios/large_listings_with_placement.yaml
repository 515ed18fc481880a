about: >
  No node holds all keys, and together the values are larger than a message. Listings, exports and a mirror still get all
  of them, also while a node is down. Redis counts a key at nodes that may have to forward it.

cluster:
  nodes: a b c
  config: { placement: =4x2 }

timeline:
  - repeat 5 every 100ms:
      - 3s apply b put big/{n} v size=280000 is done
  - 5s list c big/ is 5
  - 5s watch a big/ is 5
  - 5s redis a INCR hits is 1
  - 6s redis b INCR hits is 2
  - 7s redis c INCR hits is 3
  - 8s crash a
  - 13s export b big/ is 5
  - 13s list c big/ limit=2 reverse is 5
  - 14s purge b big/1 is 1

check:
  - get everywhere hits is 3
  - get everywhere big/1 is absent
