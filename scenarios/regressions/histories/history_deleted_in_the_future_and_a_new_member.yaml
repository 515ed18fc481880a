about: >
  The delete of a history is far ahead of the clocks, and in the GC cut. A new member adopted that cut without the delete and without
  its GC watermark, so its confirmed write lost against the delete. Found by seed 8505011.
seed: 8505011

cluster:
  nodes: a b
  later: c
  config: { tombstone_grace: 8s, policies: k=history }
clocks: { compared: false }

timeline:
  - 2s    jump a +100000000s
  - 2.1s  put a k old ack=majority
  - 2.2s  delete a k ack=majority
  - 2.3s  jump a -100000000s
  - 3s    delete a j ack=majority
  - 15s   cut b -> c
  - 15s   isolate a on step
  - 15s   join c
  - 15.5s heal
  - 15.5s isolate a
  - 16.5s heal
  - 16.5s put c k new ack=majority
  - 18.5s get a k read=majority

check:
  - get everywhere k is new
