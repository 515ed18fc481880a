about: >
  A job is in a partition of b and c, and its queue on all nodes. Only the item leaves b before that crashes. The other nodes handed
  it out.

cluster:
  nodes: a b c
  config: { placement: [j=1x2] }

timeline:
  - 2s put b j/color red
  - 8s drop every sync-message b -> c
  - 8s drop every push b -> c
  - 8s drop every step b -> c
  - 8s redis b MULTI and HSET job f v and RPUSH queue job and EXEC
  - 10s crash b
  - 16s redis a LLEN queue is 1
  - 16s redis a LPOP queue and EXISTS <item> is LOADING
  - 50s heal
  - 50s restart b
  - 60s redis a LPOP queue and EXISTS <item> is 1
