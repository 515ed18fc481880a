about: >
  A node fetches a string from its holder, and then asks for a new deadline. Meanwhile, a delete has uncovered a list under the same key.
  The holder answered WRONGTYPE, which no EXPIRE does. The command must run again instead.
seed: 2

cluster: { nodes: a b c }
sites: { links: [a b c <-> a b c rate=512kbit rtt=300ms] }

timeline:
  - 0s place =1x3
  - 3s redis c MULTI and ZADD k 0 z and PEXPIRE k 2000 and LLEN k and EXEC
  - 3.055s isolate a
  - 3.305s delete a other
  - 5.82s redis c MULTI and ZINCRBY k 2 cell and BLPOP k 1 and LRANGE k 0 -1 and EXEC
  - 5.86s redis c PEXPIRE k 6000
  - 5.925s redis a RPUSH k p v2
  - 6.005s delete b k
  - 6.315s put c k v6
  - 8.39s heal
