about: >
  A sibling expired and was collected on one node but not yet on the other. The convergence check reported
  this as a difference.
name: expired_sibling_on_one_node
seed: 33

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: h/1=siblings h/2=history:prefer-network h/4=history:prefer-local h/5=siblings h/6=history:prefer-network h/8=history:local-over-network

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 100ms put b h/1 v1
  - 2s put b h/1 v2 ttl=156.5ms
  - 2.1s delete a h/3
