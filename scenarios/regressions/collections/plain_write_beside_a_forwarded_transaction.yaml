about: >
  A transaction of b pops, so it runs at the keeper a. Another client of b increments the same string meanwhile.
  It has to wait, or both would build on the same old value.

cluster: { nodes: a b }
network: { delay: 40ms }

timeline:
  - 10s redis b SET seat 10
  - 11s redis b MULTI and GETSET seat 20 and LPOP waiting and EXEC is "10 (nil)"
  - 13s redis b MULTI and GETSET seat 30 and LPOP waiting and EXEC is "20 (nil)"
  - 13150ms redis b INCR seat is 31
