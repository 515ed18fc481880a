about: >
  a's first patch has a retired origin, and has not reached c when c deletes the key. The delete descends from it through
  a's second patch, so a may truncate it, although no version vector names it. From seed 16114619.
seed: 3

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

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..243.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.5967s put a h/3 v1
  - 1.9653s add c cell/c/limit 1
  - 2.4906s put b cell/reset v2
  - 2.4906s clog a
  - 8.0908s crash b
  - 8.1542s clone a b
  - 8.2177s restart b
  - 8.2539s crash c
  - 10.0759s restart c
  - 13.813s put a h/2 v3 offset=8
  - 16.9357s put c f/38 v4
  - 17.7508s delete b h/1
  - 19.0494s unclog a
  - 19.9994s put a h/2 v5 offset=0
  - 19.9994s put b h/2 v6
  - 20.3994s delete c h/2
  - 25.3994s crash a
