about: >
  A stream loses the body of a job and brings its item. Their author crashes. The other node handed out the item.

cluster:
  nodes: a b

timeline:
  - 2s put a color red
  - 8s drop every sync-message a -> b
  - 8s drop every push a -> b
  - 8s drop step a -> b
  - 8s drop 3rd..99th step a -> b
  - 8s redis a MULTI and SETRANGE job 50000 x and RPUSH jobs job and EXEC
  - 11s crash a
  - 16s redis b LPOP jobs and EXISTS <item> is "(nil)"
  - 20s wait
