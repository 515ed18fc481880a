about: >
  Node e was removed, and restarted while it was still cut off. Meanwhile, the others truncated the history of h/2. On its
  return, e sends them its old transactions one by one. One of them arrives before the checkpoint above it. It stays
  hidden until the next truncation, which makes no difference to the value.
name: old_transactions_of_removed_member
seed: 9

cluster:
  nodes: [a, b, c, d]
  later: [e, f]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: h/1=siblings h/2=history:network-over-local h/4=history:prefer-network h/5=siblings
    stream_credit: 1000
    buggify: drop-pull

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.4504s delete a h/1 saw=last
  - 1.9509s put c f/4 v4.1
  - 7.5032s get d h/2
  - 7.628s delete b h/2
  - 7.6301s delete a h/2
  - 8.2591s put c f/20 v20.1
  - 8.2624s delete b f/20
  - 8.9356s delete d h/2
  - 9.2617s join e
  - 9.4518s delete a h/2
  - 9.8356s put e h/1 v23.1 saw=last
  - 9.931s delete b h/1
  - 10.5861s get a h/2
  - 10.9276s put a h/2 v26.1 offset=2
  - 10.9832s delete e h/2
  - 11.398s delete a f/20
  - 11.398s put d f/20 v28.1
  - 11.9108s cut e -> a
  - 11.9108s cut e -> b
  - 11.9108s cut e -> c
  - 11.9108s cut e -> d
  - 11.9108s cut e -> f
  - 12.0113s get d f/4
  - 12.5901s crash e
  - 12.6073s delete c h/1
  - 14.395s remove e
  - 15.8341s put b h/1 v38.1
  - 17.9415s put d h/1 v43.1
  - 18.2435s delete a h/2
  - 18.6424s put c h/2 v45.1
  - 19.0985s put a h/1 v46.1 saw=last
  - 19.2281s delete c h/1 saw=last
  - 22.5322s join f
  - 22.5506s delete d f/4
  - 22.899s put b f/56 v56.1
  - 22.9031s delete a f/56
  - 23.3072s delete b f/20
  - 30.0123s delete d h/2
  - 30.9863s get a h/2
  - 31.2522s restart e
  - 31.4454s get e f/40
  - 31.7688s delete d f/56
  - 33.2547s put e f/80 v80.2
  - 34.2983s put d h/2 v82.1 offset=5
  - 34.2983s put c h/2 v82.2 offset=2
  - 35.2215s put e h/2 v83.1
  - 35.5066s delete e f/4
  - 50.5177s put f f/122 v122.1
  - 50.5222s delete b f/122
  - 51.2492s put e h/1 v123.1
