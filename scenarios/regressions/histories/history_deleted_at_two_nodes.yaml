about: >
  Two nodes delete one history at the same time. It is absent under the strategy `fail`, too, is not counted, and leaves the disks.

cluster: { nodes: a b, config: { policies: doc=history:fail, tombstone_grace: 5s } }

timeline:
  - 3s put a doc text ack=2
  - 5s delete a doc
  - 5s delete b doc
  - 6s get a doc is absent
  - 6s redis a DBSIZE is 0
  - 30s wait

check:
  - event anywhere garbage-collected is found
