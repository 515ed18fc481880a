about: >
  A node deletes a key whose record is corrupt. The check knew the sibling only from a node that still held
  it, and reported it as lost.
name: delete_of_corrupt_sibling
seed: 1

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
    policies: h/1=siblings h/5=siblings

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 0s put a h/1 v1
  - 500ms corrupt b
  - 3.5s delete b h/1
  - 4.1s crash a
