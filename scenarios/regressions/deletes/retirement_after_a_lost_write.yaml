about: >
  Node c loses its disk, and only the slow node a has its last write. Node b retires that origin by the last report of
  a, which then resyncs and keeps the write. The check demanded equal dots.
seed: 10027938

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: c/=counter cell/c/=counter
    stream_credit: 400
    buggify: drop-pull compare-always

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0.011, past_starts: 5000 }

timeline:
  - 508.7ms delete b h/6
  - 1.0557s delete b h/2
  - 4.5437s delete c h/2
  - 5.6877s delete b h/5
  - 6.236s put a f/12%FF%FE v12.1
  - 13.4983s pause a
  - 13.8166s resume a
  - 20.2596s put b h/1 v37.1
  - 22.2462s delete c f/11
  - 23.5884s delete b h/5
  - 25.4997s put b f/47 v47.1
  - 26.926s delete c h/3
  - 27.449s crash a on sync-open
  - 27.7972s put c h/7 v51.1
  - 28.6063s cut a -> c
  - 28.6063s cut b -> c
  - 30.8458s restart a
  - 34.0133s heal
  - 34.9244s delete b f/65
  - 35.7601s delete a f/11
  - 37.0177s delete b h/6
  - 39.6737s delete a f/12%FF%FE
  - 41.8079s delete c h/2
  - 42.2904s crash b
  - 42.9414s delete a f/11
  - 47.1721s clog a
  - 48.1819s restart b
  - 49.9898s unclog a
  - 52.2323s put a c/3 +6
  - 52.2598s put c f/95 v95.1
  - 52.5632s crash c
  - 52.5985s clone b c
  - 52.6338s restart c
  - 53.0915s delete c f/65
