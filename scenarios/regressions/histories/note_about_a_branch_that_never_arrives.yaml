about: >
  A removed member returns with a patch whose base never reaches b. A side note names that base. When a later write truncates the
  history, b must drop the note, as the nodes with the base do.
seed: 1002

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 1s
    policies: h/2=history:network-over-local h/4=history:prefer-network h/5=siblings h/6=history:local-over-network
    stream_credit: 400

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..243.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 6s put a h/3 v1
  - 7s add c cell/c/limit 1
  - 7s put b cell/reset v2
  - 7s clog a
  - 8s crash b
  - 8s clone a b
  - 8s restart b
  - 8s crash c
  - 8s restart c
  - 8s put a h/2 v3 offset=8
  - 8s put c f/38 v4
  - 8.1s delete b h/1
  - 9.3986s unclog a
  - 10.2986s put a h/2 v5 offset=0
  - 10.2986s delete c h/2
  - 10.6986s put b h/2 v6
