about: >
  A corrupt record brings the ranges of retired origins back on node b, and a sync session repairs it. Node b then
  proposed to retire them for ever, which no peer could confirm.
seed: 12018708

cluster:
  nodes: [a, b, d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/4=history:prefer-network h/6=history:fail h/8=history:network-over-local
    stream_credit: 1
    buggify: hold-push compare-always

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  b: { skew: +0s, granularity: 1ms, drift: -9039ppm }
  d: { skew: +0s, granularity: 1ms, drift: 499ppm }
  e: { skew: +0s, granularity: 1ms, drift: -242ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1 }

timeline:
  - 434.1ms apply a put t/22 call22 and put t/23 call23 and put u/3 call21 if=absent
  - 1.2042s put b f/1 v1.1
  - 15.3689s put e cell/mixed 9895604649984
  - 16.4351s apply a put t/11 call11 and check u/1 if=read
  - 16.5236s put b h/5 v29.1
  - 18.3036s delete d cell/session
  - 20.948s crash d
  - 21.4609s wipe d
  - 21.9739s restart d
  - 28.6427s put d h/4 v50.1 offset=0
  - 29.7741s put e h/6 v52.1
  - 30.5377s add e cell/reset 8
  - 31.8265s put a h/1 v56.1
  - 32.421s add b cell/renewed 32
  - 33.2543s put a h/6 v58.1 offset=1
  - 33.2543s put d h/6 v58.2-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 36.2542s crash b io-error
  - 37.1194s wipe b
  - 37.9847s restart b
  - 40.3959s put a h/2 v65.2
  - 40.4591s put d h/1/70 v70.1
  - 41.4828s corrupt b
