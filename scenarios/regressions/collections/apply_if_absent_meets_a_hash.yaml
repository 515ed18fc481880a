about: >
  A key has a tombstone and the elements of a hash. It is not absent, and the checks must accept the refusal of an atomic step.
  Found by seed 8510004.
seed: 8510004

cluster:
  nodes: [a, c, new1]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s

network: { delay: 1ms..5ms, loss: 20.1%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 14, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: -18.835s, granularity: 1ms, drift: -338ppm }
  c: { skew: +0s, granularity: 1ms, drift: 338ppm }
disks: { persist: 1ms..3.2ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 5.365s delete c h/2
  - 40.089s redis c HSET h/2 x v22 y v23 cell 26388279066624
  - 43.213s apply c put h/2 x701 if=absent
  - 43.665s leave c
  - 43.689s redis a SADD k x y z
  - 43.699s put c h/2 v1 ttl=2s
  - 47.153s crash new1
  - 47.153s clone c new1
  - 47.153s restart new1
