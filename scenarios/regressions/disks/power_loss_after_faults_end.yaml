about: >
  A power loss was due at the end of a slow turn, after the faults had ended. The simulator did not restart
  the node, so a transaction of a history was missing.
name: power_loss_after_faults_end
seed: 4

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/4=history:prefer-local h/6=history:local-over-network h/8=history:prefer-local

network: { delay: 1ms..5ms, loss: 9%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 100ms put b h/4 v1 offset=6
  - 200ms put b h/4 v2
  - 200ms crash b on reply
  - 210ms put b h/1 v3
