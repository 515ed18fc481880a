about: >
  A record became corrupt on one node, and its peers collected the tombstone of the key before the node
  noticed. The durability check reported a lost write.
name: corrupt_record_during_gc
seed: 4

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
    policies: h/4=history:network-over-local
    buggify: hold-push

network: { delay: 9.6ms..22.3ms, loss: 0.241, duplicate: 0%, corrupt: 1%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 100ms
  drift: 0ppm
  a: { skew: +0s, granularity: 100ms, drift: 285ppm }
  b: { skew: +0s, granularity: 100ms, drift: -303ppm }
  c: { skew: +17.589s, granularity: 100ms, drift: -459ppm }
disks: { persist: 1ms..232.5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 100ms delete a h/5
  - 848.6ms delete a h/7 ack=2
  - 1.3333s pause c
  - 1.4209s pause b
  - 1.9126s put a f/5 v1 ack=2 ttl=631.9ms
  - 1.9127s put c f/5 v2
  - 2.4651s delete a f/5
  - 2.5482s put b f/3 v3 ack=majority ttl=32.6529s
  - 2.9644s put a f/7 v4
  - 3.2118s put a f/8 v5
  - 3.2119s delete c f/8 ack=2
  - 3.544s delete a f/8
  - 3.8141s resume b
  - 4.4995s delete a f/8
  - 5.4779s delete b f/8
  - 5.4994s delete a f/8
  - 5.9898s put b f/17 v6
  - 6.7267s get a f/3
  - 6.9591s put a f/20 v7
  - 6.9592s delete b f/20 ack=2
  - 7.5574s put b f/21 v8
  - 7.9941s delete b h/4
  - 8.6251s delete b f/17
  - 8.6251s cut c -> a
  - 9.1309s delete b h/4
  - 9.5136s put a f/26 v9 ack=2
  - 9.5184s put b f/26 v10
  - 9.7445s corrupt c
  - 10.3092s put b h/6 v11
  - 10.3526s corrupt a
  - 10.5761s get b f/7
  - 10.8856s put b f/30%FF%FE v12 ack=2
  - 12.065s put b f/26 v13
  - 12.7344s put a f/34 v14
  - 13.0041s delete b f/8
  - 13.5259s delete c h/7
  - 13.5373s put a h/7 v15
  - 13.8656s delete b f/8
  - 14.3002s put a f/38 v16
  - 14.3202s resume c
  - 14.496s delete b h/7
  - 14.6225s heal
  - 14.9107s delete a f/8
  - 15.2838s corrupt c
  - 15.9596s delete b f/17
  - 16.3179s delete a h/6
  - 16.3179s put b h/6 v17
  - 18.4179s crash c
