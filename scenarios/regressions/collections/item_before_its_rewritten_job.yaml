about: >
  A waiting job is rewritten, so its field stands behind its item in the log. A stream breaks off between them, and their author
  crashes. The other node handed out the item.

cluster:
  nodes: a b
  config: { stream_credit: 1 }

timeline:
  - 2s put a color red
  - 8s drop every sync-message a -> b
  - 8s drop every push a -> b
  - 8s drop 2nd..6th step a -> b
  - 8s redis a MULTI and HSET job f v and RPUSH jobs job and EXEC
  - 8020ms redis a HSET job f w
  - 11s crash a
  - 16s redis b LPOP jobs and EXISTS <item> is "(nil)"
  - 17s heal
  - 17s restart a
  - 27s redis b LPOP jobs and EXISTS <item> is 1
