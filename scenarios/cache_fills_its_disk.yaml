about: >
  A cache fills its disks while a ship is away, so nothing can be garbage-collected. The nodes refuse values, take a delete, and drop
  the values that expire. The ship has renewed one of them, and brings it back.
cluster:
  nodes: a b ship
  config: { disk_size: 200000, tombstone_grace: 1h }
timeline:
  - 5s put a cell/login token size=5000 ttl=10s
  - 6s isolate ship
  - 7s expire ship cell/login 1h
  - 8s put a page/1..40 size=5000 ttl=10s
  - 9s put a more v expect 503
  - 10s delete a page/1 expect 200
  - 30s put a more/1..10 size=5000 expect 200
  - 31s expect get a cell/login is absent
  - 32s heal
check:
  - count everywhere cell/ is 1
  - count everywhere page/ is 0
