about: >
  Node a deletes a history of which only an old edit is corrupt. The write does not read that edit, and descends from
  it. Check ANSWER took it for overlooked.
seed: 1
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
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter h/1=siblings h/2=history:prefer-local h/4=history:prefer-network h/5=siblings
    collision: oldest
    stream_credit: 1000

network: { delay: 1ms..5ms, loss: 15.3%, duplicate: 15.1%, corrupt: 0%, late: 0%, burst: 3, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 368ms put c f/0 v0.1
  - 3.0497s delete b h/2
  - 5.4195s delete b f/2 ack=2
  - 5.7656s put b f/15 v15.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 10.0438s put c h/2 v29.1 offset=3
  - 10.0438s put a h/2 v29.1 offset=3
  - 11.0094s corrupt a
  - 14.3701s delete a h/2 ack=2
  - 16.0081s delete c h/2 ack=2
  - 18.0436s corrupt c
  - 18.6689s corrupt b
  - 23.0347s crash a
  - 23.0347s restart a
  - 24.6897s delete b f/59
  - 25.7212s put a h/2 v73.1 ack=majority offset=8
  - 26.3297s crash a
  - 26.3297s restart a
  - 29.899s put a h/2 v86.1 offset=8
  - 30.4921s delete b h/2
  - 36.6573s place h/=2x2
  - 37.7317s crash c
  - 37.7317s restart c
  - 56.8922s corrupt a
  - 57.1216s delete a h/2
