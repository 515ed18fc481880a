about: >
  Some nodes remove a deleted branch with its side notes, and one node gets these notes afterwards. It keeps them as long as the
  rival branch, so the others must take them again.
seed: 1
last_phase: hold

cluster:
  nodes: [a, b, new1]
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
  skew: +0s
  granularity: 1ms
  drift: 0ppm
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
  - 3.1411s apply a put u/2 call20 if=read
  - 3.2081s join d
  - 3.3081s list d h/ reverse
  - 3.5663s delete b h/6 ack=2
  - 4.895s delete a h/4
  - 5.1766s delete d h/3
  - 5.5859s put a h/3 v14.1
  - 5.8941s put a h/3 v15.1
  - 6.3824s put b h/1 v16.1 saw=last
  - 6.7791s delete a h/3
  - 6.9075s delete b h/3
  - 7.6753s delete b h/5 saw=last
  - 7.7892s put d h/6 v20.1 offset=8
  - 8.1767s delete d h/3
  - 8.2958s get d h/4
  - 8.309s put b h/5 v22.1 saw=last
  - 8.656s redis d DEL u/2
  - 8.7807s delete b h/3
  - 9.0297s delete a h/3 ack=majority
  - 9.0827s delete d h/3 ack=majority
  - 10.0011s delete a h/7 ack=2
  - 10.841s delete b h/4
  - 10.9747s pause b
  - 11.3001s delete a h/4
  - 11.4499s put a h/1 v31.1
  - 11.6806s resume b
  - 11.7999s delete a h/3
  - 12.1688s export b t/
  - 12.2163s apply b put t/26 call26 and put t/27 call27 and put t/28 call28
  - 12.4403s delete b h/7
  - 12.5814s cut d -> a
  - 12.5814s cut d -> b
  - 12.5814s cut d -> c
  - 12.9486s pause b
  - 13.2579s resume b
  - 15.1202s put b h/2 v39.1
  - 15.3984s delete b h/6
  - 15.9414s stop d
  - 16.0769s pause a
  - 16.2688s remove d
  - 16.2929s delete a h/3
  - 18.1655s resume a
  - 18.3775s delete a h/4
  - 18.7179s pause a
  - 19.2488s delete b h/2
  - 19.5159s cut d -> c
  - 19.5159s cut d -> a
  - 19.5159s cut d -> b
  - 19.8452s resume a
  - 20.2088s restart d
  - 21.8711s put b h/2 v57.1
  - 22.3813s put d h/4 v58.1 size=1030
  - 23.2461s heal
  - 24.8204s join c
  - 25.7471s leave c
  - 26.2793s join c
  - 29.4389s get c h/1
