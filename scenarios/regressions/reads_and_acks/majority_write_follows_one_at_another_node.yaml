about: >
  A client saves a document at two nodes in turn, each time with a majority. The first save has not reached the second node yet.
  That node reads from a majority first, so the second save is based on the first, and the patch after it on both.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network } }

timeline:
  - 3s put a doc ---- ack=3
  - 5s cut a -> c
  - 5100ms put a doc aaaa ack=majority expect 200
  - 5200ms put c doc cccc ack=majority expect 200
  - 5300ms put a doc X offset=1 ack=majority expect 200
  - 6s heal

check:
  - get everywhere doc is cXcc
  - event anywhere branch-discarded is absent
