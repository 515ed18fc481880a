about: >
  A removed node returns with a write of a history that the others have deleted. One of them has not collected the delete yet, and now has
  a fork. The others must take the delete back, or the replicas never agree.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network, tombstone_grace: 200ms } }

timeline:
  - 3s put a doc first ack=3
  - 4s isolate c
  - 7s remove c
  - 8s delete a doc
  - 8100ms pause b
  - 8900ms put c doc mine
  - 9s heal
  - 9500ms resume b
