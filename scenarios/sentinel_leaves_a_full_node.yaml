about: >
  Sentinel clients and health checks leave a node as soon as it refuses values. They return for reads and deletes once no other
  node takes writes.
cluster:
  nodes: a b
  config: { redis_port: 6379, seed_nodes: [a], disk_size: 100000, small_disk: a }
timeline:
  - 5s redis b SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "a 6379"
  - 6s put a film v size=73000 expect 200
  - 8s redis a PING is MISCONF
  - 50s redis b SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "b 6379"
  - 51s mode b read-only
  - 55s redis b SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "a 6379"
  - 56s redis a PING is PONG
  - 57s redis a DEL film is 1
  - 58s mode b normal
