about: >
  Two nodes import a vote result whose origin is retired, and each gives it a new dot.
seed: 2

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: c/=counter cell/c/=counter h/4=history:fail h/8=history:network-over-local
    stream_credit: 1000
    buggify: drop-pull

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 100ms put a h/6 v12.1
  - 5.1s crash a
  - 5.1s restart a
  - 5.2s put b f/49 v49.1
  - 5.2s put a f/49 v49.2
  - 6.6s export a ""
  - 6.6s put a c/3 +3
  - 6.7s crash a
  - 6.71s wipe a
  - 8.1137s restart a
  - 8.3737s read a h/6
  - 8.9737s crash b on sync-message
  - 9.2599s clone a b
  - 9.2599s restart b
  - 9.7599s put a f/79 v79.1
  - 9.7599s put b f/80 v80.1
  - 9.7699s crash b
  - 9.7799s restart b
  - 9.8799s put b f/84 v84.1
  - 9.9799s import a
  - 9.9899s import b
