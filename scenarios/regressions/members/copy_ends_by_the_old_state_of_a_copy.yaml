about: >
  New rules split the unfinished copies of a and c. c then finishes, and a still knows its earlier state. a must not end its
  copy by that. The partition of h/1 has no owner: its replicas stay, so they must finish too. Found by seed 18700295 of
  random-dense.
seed: 5

cluster:
  nodes: [a, b]
  later: [c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  c: { skew: -4.564s, granularity: 1ms, drift: 140ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s set loss 0.274
  - 1s apply b put t/4 call4 and put t/5 call5 and delete u/3 if=read
  - 5s crash a
  - 5.7379s wipe a
  - 6.4759s restart a
  - 6.4759s join c
  - 8.0759s place =1x3 h/1=1@site=x
  - 8.1629s crash b
  - 8.2629s crash c
  - 8.2629s restart c
  - 8.2629s crash a
  - 8.2629s restart a
  - 9.2629s restart b
  - 9.3629s list c t/ limit=30
