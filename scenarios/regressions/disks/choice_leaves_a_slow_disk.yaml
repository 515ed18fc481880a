about: >
  Sentinel clients stay while all disks are slow, as on a busy host. They leave a node whose disk alone is slow, and do not return.

cluster: { nodes: a, later: [b], config: { redis_port: 6379 } }
workload: { rate: 10/s, mix: put 1 }

timeline:
  - 1s join b
  - 4s redis b SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "a 6379"
  - 5s slow-disk a 120ms
  - 5s slow-disk b 120ms
  - 25s redis b SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "a 6379"
  - 26s slow-disk b 0s
  - 50s redis a SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "b 6379"
  - 51s slow-disk a 0s
  - 51s stop workload
  - 75s redis a SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "b 6379"
