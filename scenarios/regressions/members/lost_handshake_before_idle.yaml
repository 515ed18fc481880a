about: >
  The message that opens a handshake was lost before there was any data to send. The handshake therefore
  happened in the idle phase, and the check reported the streams after it as unnecessary traffic.
name: lost_handshake_before_idle
seed: 4

cluster:
  nodes: [a, b, c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/2=history:local-over-network h/6=history:fail

network: { delay: 1ms..5ms, loss: 0%, duplicate: 25.7%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..38.8ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 1s delete a k1
  - 1.3s cut b -> c
  - 1.3s cut b -> d
  - 1.4s heal
