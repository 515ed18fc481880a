about: >
  All nodes stop in order, and three return at new addresses. Gossip moved a member while its own claim to the name was open,
  and its next message made it a duplicate of itself.

cluster:
  nodes: a b c d

sites:
  links:
    - a b c d <-> a b c d

timeline:
  - 5s stop a
  - 5s stop b
  - 5s stop c
  - 5s stop d
  - 6s configure b advertise_address b2
  - 6s configure c advertise_address c2
  - 6s configure d advertise_address d2
  - 7s restart a
  - 7.9s restart b
  - 8.8s restart c
  - 9.7s restart d
  - 15s put d k v ack=4 expect 200
