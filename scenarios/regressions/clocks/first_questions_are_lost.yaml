about: >
  The clock of c is an hour ahead, and its first questions after a restart are lost, as on links that are coming up. It must ask again
  when a handshake shows that they are up, and not only after its usual pause.

seed: 1

cluster: { nodes: a b c }
clocks: { c: { skew: +1h } }
network: { delay: 5ms..6ms }

timeline:
  - 5s put a login anna ttl=5m
  - 6s crash c
  - 6s drop 1st..2nd checkup c -> a
  - 6s drop 1st..2nd checkup c -> b
  - 7s restart c
  - 8s get c login is anna
