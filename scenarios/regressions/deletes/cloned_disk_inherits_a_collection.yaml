about: >
  d splits a partition in which a delete was collected, and e gets a clone of its disk before d has told anyone. e has
  collected nothing itself, so SAFE-GC must not hold these dots against the new replica of a. From seed 16803893.
seed: 3

cluster:
  nodes: [a, b, c, d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/2=history:local-over-network h/4=history:network-over-local h/6=history:fail h/8=history:local-over-network
    collision: oldest
    buggify: compare-always

network: { delay: 25.6ms..211.1ms, loss: 4.2%, duplicate: 0%, corrupt: 0%, tail: 1.6%, burst: 1, bandwidth: 8000000 }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: -3.147s, granularity: 1ms, drift: -447ppm }
  b: { skew: +83ms, granularity: 1ms, drift: 24ppm }
  c: { skew: +0s, granularity: 1ms, drift: 291ppm }
  d: { skew: +100ms, granularity: 1ms, drift: 110ppm }
  e: { skew: +0s, granularity: 1ms, drift: -321ppm }
disks: { persist: 1ms..37.9ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =1x2
  - 0s label a site=x
  - 0s label b site=x
  - 1.5781s delete a h/1
  - 1.5781s put e h/1 v2.1
  - 3.4757s delete e h/1
  - 3.4758s put c h/1 v4.1
  - 4.9275s delete d cell/session
  - 5.1471s crash b mid-send
  - 5.2131s restart b
  - 5.374s capacity d 64
  - 5.374s crash d
  - 5.374s restart d
  - 5.8342s crash c
  - 6.3342s clone a c
  - 6.8342s restart c
  - 7.1752s put b h/1 v10.1
  - 8.5383s crash b
  - 8.5866s restart b
  - 8.5958s crash b io-error
  - 8.6468s restart b
  - 9.6305s snapshot b
  - 9.8852s snapshot a
  - 14.2421s place =2x2
  - 14.2837s crash e
  - 14.2837s restart e
  - 14.3474s crash b
  - 14.9713s partition d | c e a b
  - 15.2589s set loss 75.8%
  - 15.3008s crash a
  - 15.3479s clone e b
  - 15.3763s get a h/1
  - 16.3484s restart b
  - 16.6495s restart a
  - 16.9864s delete a h/4
  - 17.1845s set loss 4.2%
  - 18.7742s crash c
  - 18.7742s restart c
  - 19.3229s crash d
  - 19.3229s restart d
  - 19.6146s crash e io-error
  - 19.8672s clone d e
  - 20.1198s restart e
  - 20.3615s add c cell/reset 256
