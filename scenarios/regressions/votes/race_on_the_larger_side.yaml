about: >
  Two clients race on the larger side, without asking for a majority. Both branches count as one side of two members, so the stale
  write of the oldest node is the local branch under every strategy.

cluster: { nodes: a b c, config: { policies: net=history:prefer-network own=history:prefer-local } }

timeline:
  - 3s put a net first ack=3
  - 3s put a own first ack=3
  - 4s isolate a
  - 5s put a net stale
  - 5s put a own stale
  - 9s put b net left
  - 9s put c net right
  - 9s put b own left
  - 9s put c own right
  - 15s heal

check:
  - get everywhere net is left
  - get everywhere own is stale
