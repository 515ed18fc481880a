about: >
  A worker's node holds neither queue nor job. It got the item from b, and read the job at c, which lacked it.

cluster:
  nodes: a b c
  config: { placement: [j=1x2] }

timeline:
  - 2s put b j/color red
  - 8s drop every sync-message b -> c
  - 8s drop every push b -> c
  - 8s drop every step b -> c
  - 8s redis b MULTI and SET job work and RPUSH jobs job and EXEC
  - 9s redis a LPOP jobs and EXISTS <item> is 1
  - 12s heal
