about: >
  Two members meet a fork at cluster level 8, where nobody writes side notes. The third gets the other branch only after the rise.
  Its note makes the others tell their side, too.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network } }

timeline:
  - 0s downgrade c 8
  - 3s put a doc first ack=3
  - 4s isolate c
  - 5s put c doc alone
  - 6s put a doc together
  - 12s heal
  - 12s drop every step a -> c
  - 12s drop every step b -> c
  - 12s drop every sync-message a -> c
  - 12s drop every sync-message b -> c
  - 20s upgrade c
  - 30s heal

check:
  - get everywhere doc is together
