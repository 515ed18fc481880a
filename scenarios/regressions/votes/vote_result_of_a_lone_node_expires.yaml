about: >
  a leaves during a vote, so no message shows the result. It confirms a value with a deadline, and is garbage-collected. The
  checks must know it, or the value that lost seems to be missing. Found by seed 15062972.

cluster:
  nodes: a b
  config: { tombstone_grace: 1s }

network: { delay: 27ms..28ms }
clocks: { granularity: 1s }

timeline:
  - 3s put a k lasting
  - 3s put b k brief ttl=3s
  - 3s leave a
  - 12s put b other v
