about: >
  A cluster of an earlier release is upgraded node by node under load, rolled back in part, and upgraded again. The
  cluster level waits for c, which is down and has never been upgraded. Then it rises. A node of the earlier release
  gets no data afterwards, until it is upgraded too.

cluster:
  nodes: a b c
  later: d

network:  { delay: 1ms..20ms, loss: 1% }
workload: { clients: 3, keys: 20, rate: 30/s, mix: put 7 get 2 delete 1 }

timeline:
  - 0s     downgrade a
  - 0s     downgrade b
  - 0s     downgrade c
  - 0s     downgrade d
  - 3s     put c k/1..20
  - 4s     upgrade a
  - 6s     upgrade b
  - 8s     downgrade a             # a rollback
  - 10s    put b k/21..30
  - 13s    expect count everywhere k/ is 30
  - 13s    crash c
  - 14s    upgrade a
  - 22s    restart c               # still the earlier release
  - 24s    put a k/31..40
  - 28s    expect count everywhere k/ is 40
  - 28s    upgrade c
  - 36s    join d
  - 41s    expect count d k/ is 0
  - 41s    upgrade d
  - 45s    stop workload

check:
  - replicas agree within 20s
  - count everywhere k/ is 40
