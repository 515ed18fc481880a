about: >
  A client reads a cart at node a, whose clock is decades ahead, and writes with that token at node c, whose
  clock is right. The write gets a timestamp after the one that the client has seen. The clock of c does not
  advance, so later writes of other nodes still win over its other keys. Hazards: M09, D12.

cluster:
  nodes: a b c
  config: { policies: cart/=siblings, sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

clocks: { compared: false }

timeline:
  - 1s  put b size small
  - 1s  put b gone yes
  - 2s  isolate a
  - 3s  jump a +1576800000s
  - 4s  put a cart/1 pear
  - 5s  expect get a cart/1 is pear       # the token contains a timestamp decades ahead
  - 5500ms isolate b                      # so that it does not receive timestamps from c
  - 6s  put c cart/1 plum saw=last        # a node with a correct clock
  - 7s  put c size medium                 # another key at the same node
  - 7s  delete c gone
  - 9s  put b size large                  # later, also with a correct clock
  - 9s  put b gone again
  - 12s jump a -1576800000s
  - 13s heal
  - 16s put a late yes

check:
  - replicas agree within 30s
  - get everywhere cart/1 is plum
  - get everywhere size is large
  - get everywhere gone is again
  - get everywhere late is yes
