about: >
  The index entry of y remembers x as its neighbour. Then z takes the place of x, with a higher score. After the removal
  of y, the index overlooked z in its search for the new last entry.

cluster:
  nodes: a

timeline:
  - 3s redis a ZADD k 1 x
  - 3100ms redis a ZADD k 4 y
  - 3200ms redis a ZREM k x
  - 3300ms redis a ZADD k 3 z
  - 3400ms redis a ZADD k 0 w
  - 3500ms redis a ZPOPMAX k is "y 4"
  - 3600ms redis a ZPOPMAX k is "z 3"
