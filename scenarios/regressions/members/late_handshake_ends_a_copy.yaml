about: >
  A handshake from the time when c was empty takes 17 s to b. c is in the quorum by then, but b must not end its copy by that
  state. Found by seed 18700977 of random-dense.
seed: 18700977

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

network: { delay: 25.4ms..45.8ms, loss: 21%, duplicate: 14.2%, corrupt: 0%, tail: 1.7%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: 71ppm }
  b: { skew: +274ms, granularity: 1ms, drift: -23726ppm }
  c: { skew: +10ms, granularity: 1ms, drift: 246ppm }
disks: { persist: 1ms..183.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 359.9ms put a h/3 v0.1
  - 584.5ms delete b h/3
  - 1.2034s put c h/1/1 v1.1
  - 1.2034s put a h/1/1 v1.1
  - 1.9122s delete a h/1/1
  - 2.2208s crash b
  - 3.1734s slow b x70
  - 3.2638s set loss 32.1%
  - 3.2899s slow b x1
  - 3.3257s add b cell/mixed 4
  - 3.3457s add c cell/mixed 8 ttl=1.0064s
  - 3.353s add b cell/mixed 16 ttl=14.1199s
  - 3.4638s set loss 21%
  - 3.6658s crash a on sync-open
  - 3.7193s wipe a
  - 3.7729s restart a
  - 4.0848s apply c put t/5 call5 size=280000
  - 4.6562s wipe b
  - 6.5444s slow c x19
  - 6.8918s slow c x1
  - 7.0045s cut b -> c
  - 7.0045s cut c -> b
  - 7.0279s configure a suspect_timeout 220.2ms
  - 7.0417s configure c sync_interval 688.3ms
  - 7.0917s restart b
  - 7.2062s pause b
  - 7.4211s resume b
  - 7.4556s get a h/1/1
  - 7.614s slow c x61
  - 7.6475s pause a
  - 8.026s export b ""
  - 8.0262s export b ""
  - 8.0602s snapshot b
  - 8.3381s resume a
  - 8.4421s put c f/18 v18.1
  - 8.6191s get a h/1/1
  - 8.687s slow c x1
  - 8.7264s heal
  - 8.9368s delete c h/2
  - 8.9369s put a h/2 v20.1
  - 9.6707s watch b "" limit=17
  - 9.7341s get c h/1
  - 10.0895s put a f/22 v22.1
  - 10.0895s delete c f/22
  - 10.0968s set duplicate 74.2%
  - 10.6426s jump a +13.084s
  - 10.6551s get c h/2
  - 10.9092s delete b f/22
  - 11.1282s cut a -> b
  - 11.1282s cut b -> a
  - 11.1898s watch b t/
  - 11.2872s delete a h/1/1
  - 11.3626s heal
  - 13.7812s set duplicate 14.2%
  - 14.4637s partition a c | b
  - 14.4697s jump a -4.668s
  - 17.3536s heal
  - 18.7055s slow c x40
  - 19.0642s slow c x1
  - 19.6119s put a f/22 v38.1
  - 19.6297s put c f/45 v45.1
  - 19.74s export c t/
  - 19.7731s delete a h/3
  - 19.7867s crash a
  - 20.7857s restart a
  - 20.9699s jump a +749ms
  - 21.7502s crash b before-persist
  - 21.8769s set delay 252.5ms..315.7ms
  - 21.9403s restart b
  - 22.3589s crash a io-error
  - 22.9548s delete c h/4
  - 23.3997s delete b h/4
  - 23.6072s delete c h/4
  - 24.1223s delete c h/4
  - 24.3599s restart a
  - 24.4036s crash c
  - 24.5941s jump c +215ms
  - 24.9361s export b t/
