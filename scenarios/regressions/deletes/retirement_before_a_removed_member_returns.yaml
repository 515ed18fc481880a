about: >
  One node retires origins while a member is removed. The member returns with further dots of these origins, and
  the other nodes resync. The check took the repeated retirement as a new one, and judged it by the later state.
name: retirement_before_a_removed_member_returns
seed: 1565

cluster:
  nodes: [a, b, c]
  later: [d, e]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    policies: h/1=siblings h/2=history:fail h/4=history:network-over-local h/5=siblings h/6=history:network-over-local h/8=history:local-over-network
    stream_credit: 1000
    buggify: hold-push

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 5000 }

timeline:
  - 823.3ms delete b h/2
  - 823.3ms put a h/2 v0.1
  - 1.5066s delete c h/3
  - 2.3339s put a f/2 v2.1
  - 3.0151s delete a f/2
  - 3.6146s delete c h/3
  - 4.7871s crash b
  - 4.8035s restart b
  - 5.0989s delete b f/2
  - 5.0989s put a f/2 v6.1
  - 5.9281s join e
  - 6.8532s put c f/8 v8.1
  - 7.6801s delete a h/4
  - 8.0593s delete c h/4
  - 8.0603s delete a h/4
  - 8.0955s crash b
  - 8.1199s restart b
  - 8.1424s crash b
  - 8.1736s restart b
  - 8.9545s crash b
  - 9.4229s restart b
  - 9.5245s crash b
  - 9.6926s crash a
  - 9.7726s restart a
  - 9.7843s crash a
  - 9.8656s restart a
  - 9.9631s crash a
  - 9.9801s restart b
  - 10.0137s restart a
  - 12.1322s crash a
  - 12.3793s restart a
  - 12.4363s crash a
  - 12.4491s restart a
  - 12.4894s crash a
  - 12.5303s restart a
  - 12.9834s leave e
  - 13.0423s delete a h/1
  - 13.0423s delete b h/1
  - 14.2527s delete a f/2
  - 14.2552s delete b f/2
  - 15.8518s put b f/18 v18.1
  - 15.8519s delete c f/18
  - 19.5914s join d
  - 20.4241s delete c f/8
  - 20.9619s put b f/25 v25.1
  - 21.4965s crash a
  - 21.6526s delete c f/18
  - 21.9255s restart a
  - 21.9319s crash c
  - 21.9567s crash a
  - 21.9747s restart c
  - 22.0351s crash c
  - 22.0757s put b f/27 v27.1
  - 22.0758s delete d f/27
  - 22.523s restart a
  - 22.5387s crash a
  - 22.6014s restart a
  - 22.6136s restart c
  - 22.627s crash c
  - 22.6921s crash a
  - 22.8609s restart a
  - 22.8765s crash b
  - 22.9346s restart b
  - 22.9653s crash b
  - 22.9864s restart b
  - 22.9991s get a f/25
  - 23.4778s restart c
  - 23.5472s crash c
  - 23.9334s crash b
  - 23.9709s restart b
  - 24.0263s restart c
  - 24.0423s crash c
  - 24.0433s crash b
  - 24.0886s restart c
  - 24.0923s restart b
  - 24.4166s get a f/8
  - 26.0602s crash c
  - 26.7891s restart c
  - 26.9214s crash a
  - 26.9476s put d h/2 v34.1 offset=6
  - 27.1354s restart a
  - 27.2056s crash a
  - 27.4211s restart a
  - 27.4306s delete c h/2
  - 27.4781s crash a
  - 27.9386s cut d -> a
  - 27.9386s cut d -> b
  - 27.9386s cut d -> c
  - 27.9386s cut d -> e
  - 27.9832s restart a
  - 28.1937s crash a
  - 28.5938s restart a
  - 28.7478s crash a
  - 28.7601s restart a
  - 29.492s join e
  - 29.8294s get d f/18
  - 30.1063s put e h/3 v39.1
  - 31.4967s delete c f/8
  - 31.6894s put c f/42 v42.1
  - 31.8823s crash d
  - 32.1194s crash c
  - 32.2469s remove d
  - 32.3571s restart c
  - 32.5577s crash c
  - 32.9357s restart c
  - 32.9563s crash c
  - 32.9841s restart c
  - 33.9563s crash c
  - 34.2642s restart c
  - 34.3287s crash c
  - 34.4501s restart c
  - 34.5084s crash c
  - 34.7172s put b h/3 v45.1
  - 34.7173s put e h/3 v45.2
  - 34.7849s restart c
  - 36.6728s delete c f/8
  - 36.6767s put b f/8 v47.1
  - 37.714s crash c
  - 37.7298s restart c
  - 38.1015s crash c
  - 38.2529s put e h/1 v49.1 saw=last
  - 38.5937s restart c
  - 38.9341s crash c
  - 38.9675s restart c
  - 39.0532s crash c
  - 39.0641s restart c
  - 39.8576s crash a
  - 39.9069s restart a
  - 40.1606s restart d
  - 42.1445s put d f/56 v56.1
  - 42.9861s put b h/1 v57.1 saw=last
  - 42.9861s put d h/1 v57.2 saw=last
  - 43.5297s crash b
  - 43.5423s restart b
  - 44.1328s delete c h/3
  - 44.5071s put c f/59 v59.1
  - 45.1359s delete c f/59
  - 45.136s delete b f/59
  - 46.8415s delete d h/2
  - 46.8424s delete e h/2
  - 50.029s get b f/42
  - 53.1618s put d f/71 v71.1
  - 54.4948s crash c
  - 54.5341s restart c
  - 54.8727s crash c
  - 55.378s restart c
  - 55.9109s get c h/3
  - 56.0032s delete e f/59
  - 56.5279s delete c h/4
  - 59.3983s delete c h/2
  - 59.5372s crash b
  - 59.7324s restart b
  - 59.8396s crash b
  - 59.9719s restart b
