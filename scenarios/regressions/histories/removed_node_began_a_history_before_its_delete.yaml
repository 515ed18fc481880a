about: >
  A removed node has written the first value of a history. The others write and delete the same key later, and collect the delete.
  The node's write is orphaned when it returns, as it would be under `lww`.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network, tombstone_grace: 200ms } }

timeline:
  - 3s isolate c
  - 4s put c doc stale
  - 7s remove c
  - 8s put a doc fresh
  - 9s delete a doc ack=majority expect 204
  - 20s heal

check:
  - get everywhere doc is absent
