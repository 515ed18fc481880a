about: >
  a starts on a copy of b's disk while b is cut off, and so removes b as its old
  name. b has handed nothing off. The increment that only this removed member had may be lost. Its other writes must stay.
seed: 15806031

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
    policies: c/=counter
    stream_credit: 1000

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =1x3
  - 0s crash c
  - 0s restart c
  - 5s put c c/1 +9
  - 5s put b early yes
  - 5s put a h/8 v63.1
  - 5s crash a
  - 5s restart a
  - 5s cut b -> a
  - 5s cut b -> c
  - 5s put a c/1 +6
  - 5.1s crash a
  - 5.1s clone b a
  - 5.1s restart a
  - 7.1s put a c/1 +3
  - 9.1s put b c/1 +4
  - 9.2s put b late yes
  - 10.1s put c c/1 +2

check:
  - get everywhere early is yes
  - get everywhere late is yes
