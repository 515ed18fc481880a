about: >
  Node a has retired the origin under which b still writes, and a corrupt record brings its ranges back. In the resync, a let b
  keep a delete under that origin. After the repair it seemed to have that delete, so b collected it, and the value returned.
  Found by seed 8813204 of random-dense.
seed: 15

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    stream_credit: 1
    buggify: hold-push drop-pull

network: { delay: 15.3ms..47.4ms, loss: 25.2%, duplicate: 29.4%, corrupt: 0%, late: 0%, burst: 12, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 10ms
  drift: 0ppm
  a: { skew: +0s, granularity: 10ms, drift: -366ppm }
  b: { skew: +0s, granularity: 10ms, drift: -12ppm }
disks: { persist: 1ms..22.9ms, on_crash: lose unpersisted, spikes: 1.6%, past_starts: 1 }

timeline:
  - 2.4115s put a f/5 v5.1
  - 2.4115s put b f/5 v5.2
  - 2.9037s get a h/1
  - 3.1558s get b f/5 read=2
  - 9.1561s crash b on step-end
  - 9.223s clone a b
  - 9.2899s restart b
  - 12.6932s corrupt b
  - 14.8465s crash a on gossip
  - 21.7541s put b f/51 v51.1
  - 22.4677s clone b a
  - 24.4051s corrupt a
  - 30.089s restart a
  - 31.0099s put a f/72 v72.1
  - 31.01s delete b f/72
  - 34.3674s put b h/1 v82.1 ack=2 saw=last
  - 34.6988s corrupt a
  - 35.6773s get b h/1
  - 50.3647s delete b s/46
