about: >
  Redis clients count the same key on both sides of a partition, and one node loses its power in the middle of a
  transaction. All increments add up, and the transaction leaves both of its keys.

cluster:
  nodes: a b c

timeline:
  - 2s redis a INCR hits is 1
  - 3s isolate c
  - 4s redis a INCRBY hits 10 is 11
  - 4s redis c INCRBY hits 100 is 101
  - 5s crash c after-persist
  - 5s redis c MULTI and SET pair/1 x and SET pair/2 y and EXEC is unconfirmed
  - 6s restart c
  - 7s redis c EXISTS pair/1 pair/2 is 2
  - 8s heal
  - 12s redis b GET hits is 111

check:
  - get everywhere hits is 111
  - count everywhere pair/ is 2
