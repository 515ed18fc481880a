about: >
  Four nodes join a busy cluster at the same time and receive its data in very small parts. Their seed node
  dies meanwhile, and one of them leaves before it has everything. None is removed for being slow, and the
  others are not held up. Later some of them leave and join again. Hazards: C12, C13.

cluster:
  nodes: a b
  later: c d e f
  config: { stream_credit: 400 }

network:  { delay: 1ms..10ms, loss: 2% }
workload: { clients: 3, keys: 30, rate: 30/s, mix: put 7 get 2 delete 1 }

timeline:
  - 3s    put a k/1..300           # a refuses writes while it copies the first ones of b
  - 5s    join c
  - 5s    join d
  - 5s    join e
  - 5s    join f
  - 5.2s  crash a                  # the seed node of the new nodes
  - 5.5s  leave f                  # before it has all data
  - 9s    restart a
  - 18s   join f
  - 20s   leave e
  - 21s   leave d
  - 34s   join d
  - 36s   put d k/301..310
  - 40s   stop workload

check:
  - replicas agree within 20s
  - count everywhere k/ is 310
