about: >
  A record became corrupt in its timestamp, and its key was deleted. The delete got a timestamp after the
  corrupt one, beyond the year 9999, which no peer accepts. Nodes now ignore corrupt timestamps that no node
  can have written.
name: corrupt_timestamp
seed: 5

cluster:
  nodes: [a, b]

network: { delay: 1ms..5ms, loss: 11.3%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 17, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: -61ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 100ms put b k1 v1
  - 700ms slow b x85
  - 900ms delete b k1
  - 900ms corrupt b
