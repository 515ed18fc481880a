about: >
  A node writes a delete after it has collected a history, and sync sessions send it the old row in small parts. It must not keep old
  edits without their delete, which would bring the value back on all nodes.
seed: 5011651
last_phase: hold

cluster:
  nodes: [a, b]
  later: [c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/1=siblings h/2=history:prefer-network h/4=history:prefer-local h/5=siblings h/6=history:local-over-network
    stream_credit: 400
    buggify: compare-always

network: { delay: 16.2ms..38.6ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0.014, burst: 1, bandwidth: 80000 }
clocks:
  compared: false
  a: { skew: +0s, granularity: 1ms, drift: -496ppm }
  b: { skew: +0s, granularity: 1ms, drift: 264ppm }
  c: { skew: +0s, granularity: 1ms, drift: 360ppm }
  d: { skew: -91ms, granularity: 1ms, drift: -225ppm }
disks: { persist: 1ms..6.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 441.6ms delete a h/1
  - 1.4802s put b h/5 v3.1 saw=last
  - 1.4954s delete a h/5 saw=last
  - 1.9237s put a h/6 v4.1 offset=8
  - 2.5569s delete b h/2
  - 2.783s put b h/4 v6.1 offset=8
  - 3.092s get b h/3
  - 3.1411s apply a put u/2 call20 if=read
  - 3.2081s join d
  - 3.2426s watch d ""
  - 3.3081s list d h/ reverse
  - 3.5663s delete b h/6 ack=2
  - 4.3519s slow c x25
  - 4.895s delete a h/4
  - 5.1766s delete d h/3
  - 5.3273s jump a +6.031s
  - 5.5859s put a h/3 v14.1
  - 5.8941s put a h/3 v15.1
  - 6.3824s put b h/1 v16.1 saw=last
  - 6.7791s delete a h/3
  - 6.9075s delete b h/3
  - 7.5123s export d ""
  - 7.6753s delete b h/5 saw=last
  - 7.7892s put d h/6 v20.1 offset=8
  - 8.1767s delete d h/3
  - 8.2196s read d u/2
  - 8.2641s apply d put u/2 call19 if=absent
  - 8.2958s get d h/4
  - 8.309s put b h/5 v22.1 saw=last
  - 8.656s redis d DEL u/2
  - 8.7807s delete b h/3
  - 9.0297s delete a h/3 ack=majority
  - 9.0827s delete d h/3 ack=majority
  - 9.7681s get d h/1
  - 10.0011s delete a h/7 ack=2
  - 10.1279s redis a WATCH u/1 and MULTI and SET u/1 call61 and DEL u/4 and EXEC
  - 10.152s get d h/5
  - 10.6124s get d h/5
  - 10.841s delete b h/4
  - 10.9747s pause b
  - 11.3001s delete a h/4
  - 11.3809s slow c x1
  - 11.4499s put a h/1 v31.1
  - 11.6806s resume b
  - 11.7999s delete a h/3
  - 11.7999s delete b h/3
  - 12.1688s export b t/
  - 12.2163s apply b put t/26 call26 and put t/27 call27 and put t/28 call28
  - 12.4403s delete b h/7
  - 12.5814s cut d -> a
  - 12.5814s cut d -> b
  - 12.5814s cut d -> c
  - 12.9486s pause b
  - 13.2579s delete a h/1 saw=last
  - 13.9949s resume b
  - 14.8704s freeze b
  - 15.1202s put b h/2 v39.1
  - 15.3074s thaw b
  - 15.3984s delete b h/6
  - 15.9414s stop d
  - 16.0769s pause a
  - 16.2688s remove d
  - 16.2929s delete a h/3
  - 17.462s get b h/1
  - 17.8641s watch b ""
  - 18.0308s get b h/3 read=majority
  - 18.1341s jump a +27.322s
  - 18.1655s resume a
  - 18.3775s delete a h/4
  - 18.7179s pause a
  - 19.1963s freeze b
  - 19.2488s delete b h/2
  - 19.5159s cut d -> c
  - 19.5159s cut d -> a
  - 19.5159s cut d -> b
  - 19.6482s thaw b
  - 19.8452s resume a
  - 20.2088s restart d
  - 20.3623s get a f/42
  - 20.676s put d h/6 v55.1 offset=6
  - 20.7649s put b h/6 v55.1 offset=6
  - 21.4904s delete a h/6
  - 21.8711s put b h/2 v57.1
  - 22.3813s put d h/4 v58.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 22.641s pause a
  - 23.2461s heal
  - 23.9974s resume a
  - 24.2131s apply b put t/35 call35 and put t/36 call36 and put t/37 call37
  - 24.2194s crash b disk-full
  - 24.8204s join c
  - 25.112s freeze b
  - 25.7471s leave c
  - 25.7559s delete a h/5
  - 26.2793s join c
  - 26.3065s watch c ""
  - 26.4477s list c ""
  - 26.7059s delete a h/1 saw=last
  - 26.9399s export c ""
  - 27.0077s delete c h/2
  - 27.0929s put a h/2 v69.1 offset=2
  - 27.093s delete b h/2
  - 27.3309s read c h/2
  - 27.5719s cut b -> d
  - 27.5719s cut a -> d
  - 27.5719s cut c -> d
  - 27.698s delete d h/2
  - 28.4811s thaw b
  - 29.1575s get d h/3
  - 29.4389s get c h/1
  - 29.5709s heal
  - 30.1735s restart b
  - 30.2205s put a h/3 v75.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 30.2383s crash a mid-send
  - 30.2881s restart a
  - 30.7153s jump a +1.562s
  - 31.0625s apply a put t/32 call32 and put t/33 call33 and put t/34 call34
  - 31.3813s delete c h/7
  - 31.5262s watch a "" limit=1
  - 31.9786s delete a h/2
  - 32.389s delete c h/2
  - 33.355s delete d h/2
  - 36.3227s list c ""
  - 41.1762s get b f/84
