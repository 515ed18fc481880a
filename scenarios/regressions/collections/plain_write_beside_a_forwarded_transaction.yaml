about: >
  A transaction of b pops, so it runs at the keeper a. Another client of b replaces the same string meanwhile.
  It has to wait, or both would replace the same old value.

cluster: { nodes: a b }
network: { delay: 40ms }

timeline:
  - 10s redis b SET seat free
  - 11s redis b MULTI and GETSET seat ann and LPOP waiting and EXEC is "free (nil)"
  - 13s redis b MULTI and GETSET seat bob and LPOP waiting and EXEC is "ann (nil)"
  - 13150ms redis b GETSET seat eve is bob
