about: >
  Node d increments a placed counter and restarts before any other node knows it. Its replica had no seed nodes, counted
  as alone on purpose, and did not store that the increment was unshared. The cluster then dropped it.
seed: 9104790

cluster:
  nodes: [a, b, c, d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter
    stream_credit: 1000

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..3.3ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 100 }

timeline:
  - 0s isolate d
  - 200ms put b f/0 v0.1
  - 400ms put e c/2 +9
  - 400ms put a h/2 v2.1
  - 1.1s put c c/3 +9
  - 1.359s place =2x2
  - 1.359s crash a
  - 1.359s crash b
  - 1.359s crash c
  - 1.359s crash d
  - 1.359s crash e
  - 1.359s restart a
  - 1.359s restart b
  - 1.359s restart c
  - 1.359s restart d
  - 1.359s restart e
  - 2.1s put b h/2 v9.1
  - 2.1s put d c/2 +2
  - 4.085s crash a
  - 4.085s crash b
  - 4.085s crash c
  - 4.085s crash d
  - 4.085s crash e
  - 4.085s restart a
  - 4.085s restart b
  - 4.085s restart c
  - 4.085s restart d
  - 4.085s restart e
  - 4.088s list e ""
  - 4.094s get e c/3
  - 4.26s get e c/3
  - 7.1s put c c/2 +9
