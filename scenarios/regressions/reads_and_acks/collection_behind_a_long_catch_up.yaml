about: >
  A restarted node needs longer for its catch-up than a request waits, and the hash comes last. Its peer has said that the key
  has a collection, but the node answered an increment with 1 instead of 3.

seed: 1

cluster: { nodes: a b }
network: { delay: 1ms..2ms }

timeline:
  - 3s put a first v
  - 4s crash b
  - 5s put a archive/1..200 size=20000
  - 7s redis a HSET cart socks 2
  - 14s set bandwidth 1000000
  - 15s restart b
  - 15100ms redis b HINCRBY cart socks 1 is LOADING
  - 15100ms redis b HSET other socks 1 is 1
  - 30s redis b HINCRBY cart socks 1 is 3
