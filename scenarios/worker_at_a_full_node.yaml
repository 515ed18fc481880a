about: A node has no room for the writes that a keeper's answer would name. It refuses a pop, so the job stays for another worker.
cluster:
  nodes: a b
  config: { disk_size: 100000, small_disk: b, stream_credit: 3000 }
timeline:
  - 5s redis a RPUSH jobs first is 1
  - 6s put a film/1 v size=80000
  - 7s put a film/2 v size=5000
  - 10s redis b LPOP jobs is MISCONF
  - 11s redis a LPOP jobs is first
  - 12s delete a film/1
