about: >
  A client locks through b, and releases through c, which has not heard of the lock. The script must run at the keeper
  although it would write nothing at c.

cluster: { nodes: a b c }

timeline:
  - 5s redis c SET warm up NX is OK
  - 6s delay every push a -> c by 500ms
  - 6s delay every step a -> c by 500ms
  - 6s redis b SET lock mine NX is OK
  - 6.1s redis c EVAL "if redis.call('GET',KEYS[1])==ARGV[1] then return redis.call('DEL',KEYS[1]) end return 0" 1 lock mine is 1
  - 9s heal

check:
  - get everywhere lock is absent
