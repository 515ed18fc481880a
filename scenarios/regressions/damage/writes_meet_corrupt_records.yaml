about: >
  Each write took a corrupt record for an absent key. It must act on the row of a peer.

cluster:
  nodes: a b c
  config: { policies: 's/=siblings h/=history:prefer-network' }

timeline:
  - 3s put a name kept
  - 3s incr a gone 9
  - 3s incr a sum 9
  - 3s put a s/k one
  - 3s put a h/k abcd
  - 5s corrupt c name
  - 5.01s apply c put name other if=absent is refused
  - 6s corrupt c gone
  - 6.01s delete c gone
  - 7s corrupt c sum
  - 7.01s incr c sum 1 is 10
  - 8s corrupt c s/k
  - 8.01s delete c s/k
  - 9s corrupt c h/k
  - 9.01s put c h/k X offset=2

check:
  - get everywhere name is kept
  - get everywhere gone is absent
  - get everywhere sum is 10
  - get everywhere s/k is absent
  - get everywhere h/k is abXd
