about: >
  A sync session brings an item, and breaks off before the key of its job. The node handed out the item.

cluster:
  nodes: a b

timeline:
  - 2s put a color red
  - 8s drop every push a -> b
  - 8s drop every step a -> b
  - 8s drop 25th..99th sync-message a -> b
  - 8s redis a MULTI and SETRANGE pad 1048000 x and SETRANGE task 1048000 x and RPUSH jobs task and EXEC
  - 9s crash a
  - 14s redis b LPOP jobs and EXISTS <item> is "(nil)"
  - 20s wait
