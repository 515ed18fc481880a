about: >
  A restore loses some writes of an origin for good, so its dots have more gaps than a stream may note. A tombstone beyond them
  must be collected anyway.
seed: 2
last_phase: hold

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 1s
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 3.3682s crash a
  - 5.1868s restart a
  - 5.566s redis a SET k v1
  - 6.666s backup a
  - 8.2866s place =2x2 c/=1@site=x
  - 8.4206s crash a
  - 17.3165s clone b a
  - 17.4165s restart a
  - 19.1952s set loss 0.277
  - 22.2942s set duplicate 40.9%
  - 25.2942s crash b
  - 25.2942s restart b
  - 25.3679s crash b on partition-gained
  - 25.3779s redis a MULTI and SADD h/2 x y z and SADD h/2 mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmx and SMEMBERS h/2 and EXEC
  - 25.4779s set duplicate 13.5%
  - 25.9049s redis a DEL k
  - 26.2829s redis a SADD k x y z
  - 26.8532s restart b
  - 26.8532s set duplicate 0.497
  - 26.8532s set duplicate 13.5%
  - 29.9548s set loss 79.9%
  - 32.3377s redis b MULTI and SADD k mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmy and SREM k mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmx and TYPE k and EXEC
  - 33.2728s set loss 0.277
  - 37.6324s set duplicate 0.477
  - 38.0017s redis b SADD h/2 x y z
  - 38.0107s redis a SADD h/1 x y z
  - 38.0787s redis a MULTI and SREM k mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmy and SADD k x y z and SMEMBERS k and EXEC
  - 50.2027s redis a DEL k
  - 53.796s crash a
  - 53.8038s restore a
