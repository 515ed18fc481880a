about: >
  Under majority_prefixes, the smaller side of a partition gets an error and stores nothing. The larger side takes, renews and
  releases the lock.

cluster: { nodes: a b c, config: { majority_prefixes: [locks/] } }

timeline:
  - 5s redis b SET locks/warm up NX is OK
  - 6s partition a | b c
  - 13s redis b SET locks/x bob NX PX 60000 is OK
  - 14s redis a SET locks/x ann NX
  - 14s redis c SET locks/x cid NX is (nil)
  - 15s redis c PEXPIRE locks/x 86400000 is 1
  - 15s redis c INCR locks/turns is 1
  - 16s redis b INCR locks/turns is 2
  - 16s redis a INCR locks/turns
  - 17s redis c DEL locks/warm is 1
  - 22s get a locks/x is absent
  - 23s heal

check:
  - get everywhere locks/x is bob
  - get everywhere locks/turns is 2
  - get everywhere locks/warm is absent
