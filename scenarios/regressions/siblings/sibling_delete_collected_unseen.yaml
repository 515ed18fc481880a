about: >
  A deleted sibling and its delete were collected before another node had seen the delete. The check reported
  the sibling as lost.
name: sibling_delete_collected_unseen
seed: 3662

cluster:
  nodes: [a]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/1=siblings h/4=history:prefer-local h/5=siblings h/6=history:fail h/8=history:local-over-network

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 0s put a h/1 v1
  - 0s crash a
  - 0s restart a
  - 0s delete a h/1
  - 1s crash a
