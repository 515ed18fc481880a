about: >
  A resync removes a value whose successor has a deadline and is in a GC cut. The disks are checked before it has arrived.
seed: 3

cluster:
  nodes: [a, b, c]
  later: [d]

network: { delay: 5ms..58.3ms, loss: 0%, duplicate: 10.2%, corrupt: 0.009, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5.6ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 2.6095s put b k1 v1
  - 2.6095s put a k2 v2
  - 2.6095s put b k2 v3
  - 4.8595s join d
  - 6.9595s cut d -> a
  - 6.9595s cut d -> b
  - 6.9595s cut d -> c
  - 7.9195s crash d
  - 8.8195s remove d
  - 8.8195s put b k2 v4 ttl=49.1764s
  - 9.8323s heal
  - 9.8323s delete a k3
  - 18.3857s restart d
  - 19.6857s corrupt b
