about: >
  Node b is asked to confirm a write that never arrives, because its only disk is lost. It must not confirm it when the origin is
  retired. Found by seed 8705878.
seed: 4

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    collision: oldest
    stream_credit: 1
    redis_port: "6379"

clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +66ms, granularity: 1ms, drift: -136ppm }

timeline:
  - 1s snapshot a
  - 1s put b f/42 v1
  - 1s stop b
  - 1s put a h/2 v2
  - 1.01s restart b
  - 1.01s crash a
  - 1.01s restart a
  - 1.01s redis a WATCH u/1 and MULTI and SET u/1 call33 and DEL u/4 and EXEC
  - 4.01s drop 1st push a -> b
  - 4.01s drop 1st..2nd step a -> b
  - 4.01s put a c/3 v3
  - 4.34s put b f/61 v4
  - 4.34s stop a
  - 4.44s restart a
  - 4.45s put a f/64 v5
  - 4.46s stop a
  - 4.46s restore a
