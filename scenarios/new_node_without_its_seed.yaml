about: >
  Two new nodes start while their seed node is down, and meet only each other. They take writes, but call no key absent, so a program
  that writes its defaults where a key is missing replaces nothing.

cluster: { nodes: old, later: x y }

timeline:
  - 3s put old price real
  - 4s stop old
  - 5s configure y seed_nodes x
  - 6s join x
  - 6s join y
  - 12s read x price is unavailable
  - 12s read y price is unavailable
  - 13s apply y put price default if=absent is unavailable
  - 14s put x till/1 sold expect 200
  - 15s redis y HSET cart tea 1 is 1
  - 16s get y till/1 is sold
  - 50s restart old

check:
  - get everywhere price is real
  - get everywhere till/1 is sold
  - redis everywhere HGET cart tea is 1
