about: >
  Node a waits until b confirms a write, b deletes the key, and both collect the tombstone. Node a then pushed
  the write again from memory, and the deleted value returned on both nodes.
seed: 2

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    policies: h/2=history:fail h/4=history:prefer-network h/8=history:prefer-network

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0% }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +8ms, granularity: 1ms, drift: -36614ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted }

timeline:
  - 3.8306s set loss 89.8%
  - 3.9506s put a k1 v1 ack=2
  - 3.9507s delete b k1
  - 6.2507s delete b k2
  - 6.2507s set loss 0%
  - 6.7507s crash b
