about: >
  Ten nodes join a cluster of two at the same time, over lossy links, while clients write. Some of them have
  wrong clocks. One old node dies and returns, and two new nodes restart before they have all data. All nodes
  become members and receive everything, and none is removed for being busy. Hazards: K22, C10, C12, C13.

cluster:
  nodes: a b
  later: c d e f g h i j k l

network:  { delay: 1ms..20ms, loss: 3% }
clocks:   { skew: any of 0ms..500ms }
workload: { clients: 2, keys: 20, rate: 15/s, mix: put 6 get 3 delete 1 }

timeline:
  - 2.8s  put a k/1..200           # a refuses writes while it copies the first ones of b
  - 3s    join c
  - 3s    join d
  - 3s    join e
  - 3s    join f
  - 3s    join g
  - 3s    join h
  - 3s    join i
  - 3s    join j
  - 3s    join k
  - 3s    join l
  - 3.3s  crash b
  - 3.5s  crash h
  - 3.6s  crash i
  - 4s    restart h
  - 9s    restart i                # after failure detection
  - 12s   restart b
  - 15s   put l k/201..220
  - 16s   delete f k/1..10
  - 20s   stop workload

check:
  - replicas agree within 30s
  - count everywhere k/ is 210
