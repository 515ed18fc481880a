about: >
  Garbage collection ended a handshake whose timer was already due. The node did not fire this timer in the
  same turn, and the simulator panicked.
name: due_timer_after_gc
seed: 5

cluster:
  nodes: [a, b, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: h/6=history:network-over-local

network: { delay: 14.1ms..31.6ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 1s delete d k1
  - 5.5496s put a k2 v1
  - 24.9696s crash d
  - 27.3566s delete b k3
  - 27.9424s restart d
  - 31.613s crash b
  - 36.5204s corrupt a
  - 37.9804s restart b
