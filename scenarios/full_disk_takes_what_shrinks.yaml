about: A full node refuses each write that adds data, and takes each one that frees space, for all types.
cluster:
  nodes: a
  config: { disk_size: 200000 }
timeline:
  - 3s redis a HSET h x long y long and SADD s x y and ZADD z 1 x 2 y and RPUSH l x y z and XADD t * f v and XADD t * f v
  - 4s put a page/1..2 size=1000
  - 5s put a film v size=148000 expect 200
  - 51s redis a SADD s z is MISCONF
  - 52s redis a HSET h x longer is MISCONF
  - 53s redis a INCR n is MISCONF
  - 54s redis a MULTI and SREM s x and SADD s v w and EXEC is MISCONF
  - 55s redis a HSET h x v is 0
  - 56s redis a SREM s x is 1
  - 57s redis a ZPOPMIN z is "x 1"
  - 58s redis a LPOP l is x
  - 59s redis a XTRIM t MAXLEN 0 is 2
  - 60s redis a EXPIRE h 90000 is 1
  - 61s put a page/1 short expect 200
  - 62s redis a MULTI and DEL page/2 and SADD gone 2 and EXEC is "1 1"
  - 63s put a more v expect 503
  - 64s put a film short expect 200
  - 65s put a more v expect 200
