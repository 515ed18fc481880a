about: >
  Node a replaces an expired value by a marker, and then receives a delete with the timestamp of that value. The delete
  rightly wins, but check ORD took that for a step back.
seed: 2

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s jump a +10s
  - 990ms cut b -> c
  - 990ms cut b -> a
  - 990ms put c k1 large3 size=1000 ttl=481.8ms
  - 990ms delete b k1
  - 3.99s heal
  - 4.09s crash a
