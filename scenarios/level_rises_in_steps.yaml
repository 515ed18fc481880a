about: >
  The cluster has the level of its oldest member, and rises with each upgrade of that member. A newcomer of level 4 gets
  no data once the cluster is at level 6, until it supports that level, too.

cluster:
  nodes: a b c
  later: d

workload: { clients: 2, keys: 10, rate: 10/s, mix: put 7 get 2 delete 1 }

timeline:
  - 0s     downgrade a 4
  - 0s     downgrade b 4
  - 0s     downgrade c 4
  - 0s     downgrade d 4
  - 3s     put c k/1..10
  - 4s     upgrade a
  - 5s     downgrade b 7
  - 8s     downgrade c 6
  - 18s    join d
  - 23s    expect count d k/ is 0
  - 23s    downgrade d 6
  - 35s    expect count d k/ is 10
  - 35s    stop workload

check:
  - replicas agree within 20s
  - count everywhere k/ is 10
