about: >
  Two nodes have missed the same writes, and start together. Only the third has them, and its answers are the slower ones.
  A read, an increment, a condition and a field must all wait for its word.

seed: 1

cluster: { nodes: a b c }
network: { delay: 1ms..2ms }

timeline:
  - 3s put a first v
  - 4s crash b
  - 4s crash c
  - 5s put a archive/1..32 size=20000
  - 7s put a owner ann
  - 7s put a stock 40
  - 7s put a lock ann
  - 7s redis a HSET cart socks 2
  - 14s set bandwidth 1000000
  - 14s delay every read-reply a -> c by 30ms
  - 15s restart b
  - 15s restart c
  - 15100ms read c owner is ann
  - 15100ms incr c stock 2 is 42
  - 15100ms apply c put lock bob if=absent is refused
  - 15100ms redis c HINCRBY cart socks 1 is 3
  - 20s wait
