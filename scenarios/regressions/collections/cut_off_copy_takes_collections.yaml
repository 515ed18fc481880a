about: >
  A new node loses its peer before it has the data. It takes additions of every type, and serves the elements that it has.
  It never calls an element absent, or a part the whole. From seed 0 of random-service.
cluster: { nodes: a, later: b }
timeline:
  - 3s redis a HSET h old v is 1
  - 4s drop every step a -> b
  - 4s drop every sync-message a -> b
  - 5s join b
  - 10s isolate b
  - 56s redis b MULTI and HSET h new w and EXPIRE h 90000 and EXEC is "1 1"
  - 57s redis b MULTI and SADD s x and ZADD z 1 x and RPUSH l x and EXEC is "1 1 1"
  - 58s redis b XADD t * f v
  - 59s redis b HGET h new is w
  - 60s redis b SREM s x is 1
  - 61s redis b HGET h old is LOADING
  - 62s redis b HSETNX h old w is LOADING
  - 63s redis b HDEL h old is LOADING
  - 64s redis b MULTI and HSET h other w and HLEN h and EXEC is LOADING
  - 65s redis b LPOP l is LOADING
  - 70s heal
  - 90s redis b HLEN h is 2
  - 91s redis a LPOP l is x
