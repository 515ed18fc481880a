about: A new deadline of a large value reaches a near peer, although no message with values does.
cluster: { nodes: a b }
timeline:
  - 2s put a cell/session token size=20000 ttl=10s
  - 3s drop every sync-message a -> b
  - 3s drop every push a -> b
  - 3s drop every step a -> b
  - 4s expire a cell/session 1h
  - 15s redis b STRLEN cell/session is 20000
