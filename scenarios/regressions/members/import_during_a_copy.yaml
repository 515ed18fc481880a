about: >
  Node b imports an old export while it is still copying. The latest write no longer names the first value that it
  replaces, so that value returned as a sibling.
seed: 3

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter h/1=siblings h/5=siblings
    collision: oldest
    buggify: drop-pull

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms put b h/1 v1 saw=last
  - 100ms export b ""
  - 200ms get a h/1
  - 200ms put a h/1 v2 saw=last
  - 200ms apply b delete u/3 if=read
  - 5.2s get a h/1
  - 5.2s put a h/1 v3 saw=last
  - 5.2s crash b
  - 5.2s wipe b
  - 5.21s restart b
  - 5.31s import b
