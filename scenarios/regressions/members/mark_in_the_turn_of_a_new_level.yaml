about: >
  Two values collide in the turn in which their node raises the level. Its mark precedes the poll, and is no result of it.
seed: 3004995
last_phase: hold

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter h/1=siblings h/5=siblings
    buggify: hold-push

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0.4%, burst: 1, bandwidth: 80000 }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: 383ppm }
  b: { skew: +0s, granularity: 1ms, drift: -185ppm }
  c: { skew: +0s, granularity: 1ms, drift: 155ppm }
disks: { persist: 1ms..5ms, on_crash: tear unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 83.4ms partition b c | a
  - 193.7ms heal
  - 489.6ms put c f/0 v0.1
  - 489.6ms put a f/0 v0.1
