about: >
  c copies the evidence of a delete from a, whose disk is then wiped. No cut has the delete any more, but c rightly
  drops the deleted value.
seed: 9035191

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s

network: { delay: 19.7ms..45.3ms, loss: 15.6%, duplicate: 0%, corrupt: 0.8%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 100ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1 }

timeline:
  - 0s label a site=x
  - 0s label b zone=1
  - 3.0722s crash c mid-send
  - 3.1212s restart c
  - 3.215s put a f/5 v5.1
  - 10.7603s put b f/18 v18.1
  - 12.0855s crash a
  - 12.6344s restart a
  - 14.6349s put c f/18 v18.2
  - 15.2727s delete c h/3
  - 16.1307s crash c before-persist
  - 16.484s place =1x2 c/=1@site=x
  - 16.5458s crash a
  - 16.5458s restart a
  - 16.6593s crash b
  - 16.6593s restart b
  - 16.9737s restart c
  - 20.7164s pause a
  - 23.1008s resume a
  - 23.787s crash c after-persist
  - 28.0085s corrupt c
  - 29.9263s restart c
  - 30.8784s snapshot c
  - 33.3666s delete a f/18
  - 36.9284s get a h/3
  - 41.0081s crash b
  - 41.0616s restore b
  - 41.1152s restart b
  - 41.3529s crash b mid-send
  - 41.6428s freeze a
  - 42.1136s clone c b
  - 42.8743s restart b
  - 43.5587s thaw a
  - 45.8198s crash c
  - 47.0923s restore c
  - 48.3649s restart c
  - 51.9555s crash a
  - 52.1634s wipe a
  - 52.3713s restart a
  - 55.8041s put a c/2 +4
  - 57.5061s put a h/3 v95.1
  - 59.6261s crash a mid-send
  - 59.649s restart a
