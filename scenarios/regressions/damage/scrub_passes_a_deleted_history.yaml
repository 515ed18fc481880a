about: >
  A deleted history waits for the end of its grace period. The scrub passes it again and again, and must not write its index entry
  each time. Found by seed 8003822.

cluster:
  nodes: a
  config: { tombstone_grace: 1h, policies: page/=history, disk_size: 200000 }

timeline:
  - 1s put a page/1 text
  - 2s delete a page/1
