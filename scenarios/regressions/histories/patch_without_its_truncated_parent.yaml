about: >
  b has a patch but not its parent when it is removed. a truncates both. b forks the history and returns, so the patch
  stays, hidden below the delete that has replaced it.
seed: 2

cluster:
  nodes: [a]
  later: [b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/2=history:local-over-network h/8=history:prefer-network

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 5000 }

timeline:
  - 0s delete a h/2
  - 0s join b
  - 100ms cut b -> a
  - 100ms put a h/2 v1 offset=3
  - 1.9s remove b
  - 19.9s delete a h/2
  - 39.9s delete b h/2
