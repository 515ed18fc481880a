about: >
  The body of a job is lost on its way, the item arrives, and their author crashes. The other node handed out the item.

cluster:
  nodes: a b

timeline:
  - 2s put a color red
  - 8s drop every sync-message a -> b
  - 8s drop push a -> b
  - 8s drop every step a -> b
  - 8s redis a MULTI and SETRANGE job 50000 x and RPUSH jobs job and EXEC
  - 9s crash a
  - 14s redis b LPOP jobs and EXISTS <item> is "(nil)"
  - 15s heal
  - 15s restart a
  - 25s redis b LPOP jobs and EXISTS <item> is 1
