about: >
  The writes of a job are late. The worker gets its item once its node has them.

cluster:
  nodes: a b c
  config: { placement: [=1x3] }

timeline:
  - 2s put a color red
  - 8s drop every sync-message a -> c
  - 8s drop every sync-message b -> c
  - 8s drop every push a -> c
  - 8s drop every step a -> c
  - 8s drop every step b -> c
  - 8s redis b MULTI and HSET job f v and RPUSH jobs job and EXEC
  - 9s redis c LPOP jobs and EXISTS <item> is 1
  - 21s heal
