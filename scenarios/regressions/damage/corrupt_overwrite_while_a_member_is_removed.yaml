about: >
  Like delete_below_a_corrupt_overwrite, but b is no member while c searches for its lost versions. Only the next sync session
  finds the values that a has kept, and b deletes them again, as `limit:corrupt-copy` says. Found by seed 8001754.

cluster:
  nodes: a b c
  config: { sync_interval: 30s, tombstone_grace: 1s, policies: sibling/=siblings cell/counter=counter }

timeline:
  - 3s  put a plain/deleted old
  - 3s  put a plain/expired old
  - 3s  put a sibling/deleted old
  - 3s  add a cell/deleted 1
  - 3s  add a cell/counter 1
  - 3s  put a cell/expired old
  - 4s  crash a
  - 5s  delete b plain/deleted
  - 5s  put b plain/expired brief ttl=1s
  - 5s  delete b sibling/deleted
  - 5s  delete b cell/deleted
  - 5s  delete b cell/counter
  - 5s  expire b cell/expired 1s
  - 6s  crash b
  - 7s  put c plain/deleted new ttl=20s
  - 7s  put c plain/expired new ttl=20s
  - 7s  put c sibling/deleted new ttl=20s
  - 7s  add c cell/deleted 1 ttl=20s
  - 7s  add c cell/counter 1 ttl=20s
  - 7s  put c cell/expired new ttl=20s
  - 8s  corrupt c plain/deleted
  - 8s  corrupt c plain/expired
  - 8s  corrupt c sibling/deleted
  - 8s  corrupt c cell/deleted
  - 8s  corrupt c cell/counter
  - 8s  corrupt c cell/expired
  - 8.1s remove b
  - 9s  restart a
  - 11s restart b

check:
  - replicas agree within 120s
  - count everywhere plain/ is 0
  - count everywhere sibling/ is 0
  - count everywhere cell/ is 0
