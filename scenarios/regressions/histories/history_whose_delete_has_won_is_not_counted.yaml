about: >
  A delete beats a stale write. The row keeps both branches, but the count follows what a read shows.

cluster: { nodes: a b c, config: { policies: net=history:prefer-network own=history:prefer-local } }

timeline:
  - 3s put a net first ack=3
  - 3s put a own first ack=3
  - 4s isolate c
  - 5s put c net stale
  - 5s put c own stale
  - 9s delete a net
  - 9s delete a own
  - 10s redis a DBSIZE is 0
  - 12s heal
  - 20s redis a DBSIZE is 1
  - 20s redis c DBSIZE is 1
