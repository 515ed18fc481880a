about: >
  Node c has a new disk, and increments a key before its first handshake. The others had retired the generation of its
  origin, and dropped the increment.
seed: 12031622

cluster:
  nodes: [a, b, c]
  later: [d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 1s
    stream_credit: 4000

network: { delay: 18.6ms..20.4ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 4.3364s put c cell/reset 1099511627776
  - 8.3135s join d
  - 8.9022s put a cell/mixed 7696581394432 ttl=154ms
  - 8.907s get d f/22
  - 9.1632s put d f/26 v26.1
  - 10.1085s put a h/2 v28.2 ack=2
  - 10.2614s crash c
  - 10.3304s restart c
  - 10.5261s crash b
  - 10.7545s delete c cell/mixed
  - 10.7561s put a cell/mixed 10995116277760 ttl=24.7191s
  - 13.4065s join e
  - 13.4156s put e h/2 v39.1
  - 14.115s add a cell/reset 16
  - 14.2675s put d f/42 v42.2
  - 15.5364s put e f/46 v46.1
  - 15.8701s put c f/47 v47.1 ack=2
  - 15.9813s restart b
  - 16.0335s put d h/3 v48.1
  - 16.0335s put b h/3 v48.2
  - 18.2534s put a h/1 v54.1 saw=last
  - 19.4948s put b f/58 v58.2
  - 20.1973s put c f/24 v60.1
  - 20.6639s put e h/2 v55.2 ack=2
  - 20.6902s put d f/61 v61.1 ack=majority
  - 20.8638s put c h/3 v62.1
  - 21.4642s delete a f/52
  - 21.6165s put e f/64 v64.1 ack=2
  - 21.8517s put c f/65 v65.2
  - 22.4482s put a h/1 v67.1 ack=majority
  - 23.8543s put b f/70 v70.1 ack=2
  - 24.5406s put c f/72 v72.1 ack=2
  - 24.8997s delete d f/74
  - 25.8191s put b h/1 v76.1 ack=majority
  - 26.3897s put c f/75 v75.2
  - 27.0064s put e h/2 v78.1
  - 27.3056s put b h/3 v79.1
  - 27.7711s put d h/2 v78.2 ack=majority
  - 28.0642s put e h/1 v82.1 saw=last
  - 28.5587s put b f/84 v84.1
  - 29.5644s put d h/1 v88.1 ack=majority saw=last
  - 31.2313s put e f/93 v93.2 ack=2
  - 31.6718s get c h/2 read=2
  - 31.9898s put c h/2 v95.1 ack=majority
  - 32.4586s put c h/2 v97.1
  - 32.9009s put a h/1 v99.1 ack=2 saw=last
  - 33.4786s delete c cell/reset
  - 33.8089s get a f/96 read=majority
  - 34.1221s put d h/2 v103.1
  - 34.1222s put e h/2 v103.2 ack=majority
  - 36.1941s add a cell/reset 32
  - 37.9451s put c h/3 v113.1
  - 38.2559s put a h/1 v114.2 ack=2 saw=last
  - 38.8465s put b f/116 v116.1
  - 39.1015s put e h/3 v109.2 ack=majority
  - 39.3558s put c h/1 v118.1 ack=majority saw=last
  - 40.3187s delete b h/2
  - 40.6777s put a f/121 v121.1 ack=2
  - 40.6778s put d f/121 v121.2
  - 47.4493s crash a
  - 47.4743s wipe a
  - 47.4993s restart a
  - 48.4085s crash c
  - 49.391s wipe c
  - 49.8356s add a cell/reset 512
  - 49.8366s delete b cell/reset
  - 50.3736s restart c
  - 50.4492s add c cell/reset 256
