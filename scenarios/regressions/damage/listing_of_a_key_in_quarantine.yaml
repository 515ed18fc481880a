about: >
  A corrupt record moves to quarantine until a peer repairs it. Listings, exports and prefix deletes did not read the
  quarantine, so the key looked deleted. Found by seed 6002052.

cluster:
  nodes: a b

timeline:
  - 2s put a k/1..3
  - 3s isolate a
  - 4s corrupt a k/2
  - 5s get a k/2
  - 6s list a k/ is 3
  - 7s list a k/ limit=1 reverse is 3
  - 8s purge a k/ is 3

check:
  - count everywhere k/ is 0
