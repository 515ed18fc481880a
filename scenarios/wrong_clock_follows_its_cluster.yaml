about: >
  The clock of c is an hour behind from the start, and later leaps a day ahead while c is cut off. c goes by the time of a and b
  throughout, so its values live as long as they should, and a later delete beats its write.

cluster: { nodes: a b c }
clocks: { c: { skew: -1h } }

timeline:
  - 3s put c login anna ttl=30s
  - 3s put c code 1234 ttl=2s
  - 7s get a login is anna
  - 7s get c code is absent
  - 8s isolate c
  - 9s skew c +24h
  - 12s get c login is anna
  - 12s put c access granted
  - 15s delete a access
  - 18s heal

check:
  - get everywhere access is absent
