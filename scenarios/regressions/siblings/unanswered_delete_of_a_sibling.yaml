about: >
  A delete of a sibling waits for the only other replica, which is then removed. The node garbage-collects the delete before any
  message or reply has shown it.

cluster:
  nodes: a b c
  labels: { a: site=x, b: site=x }
  config: { tombstone_grace: 200ms, placement: [cart/=1@site=x], policies: cart/=siblings }

timeline:
  - 3s    put b cart/anna socks ack=2
  - 4s    crash a
  - 7s    delete b cart/anna ack=2
  - 7.1s  remove a
  - 9s    crash b

check:
  - get everywhere cart/anna is absent
