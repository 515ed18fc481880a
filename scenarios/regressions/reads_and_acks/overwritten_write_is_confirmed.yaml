about: >
  Node b misses the push of a write, and overwrites the key before it is repeated. Its pull then brings no version. It must confirm
  the write nevertheless.

cluster: { nodes: a b }

timeline:
  - 4s drop push a -> b
  - 4s put a k one ack=2 expect 200
  - 4.02s put b k two
