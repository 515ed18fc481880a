about: >
  A side note concerns an edit that only a collected delete covers. It must stay in the past when later checkpoints follow, or the
  digest of the row depends on its shelf.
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
    policies: c/=counter cell/c/=counter h/2=history:prefer-local h/5=siblings h/6=history:local-over-network h/8=history:prefer-local

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +24ms, granularity: 1ms, drift: 0ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 431ms put a h/3 v0.1 ttl=457.3ms
  - 945.7ms put b f/1 v1.1
  - 2.1725s put a h/3 v2.1
  - 3.587s delete a h/3
  - 3.863s put b c/2 +6
  - 4.816s delete a f/1
  - 4.9488s delete b f/1
  - 5.393s put b cell/mixed 12094627905536
  - 5.8644s put b h/3 v4.1 ack=majority
  - 6.1842s delete b h/2 ack=2
  - 6.5102s delete a f/1
  - 7.0404s put b f/1 v5.1
  - 9.7474s delete a h/2 ack=majority
  - 10.0963s delete b h/3 ack=majority
  - 14.8603s delete a f/1
  - 15.4181s put a h/1 large15 size=100 ttl=385.5ms
  - 18.2488s corrupt b
  - 21.802s delete a f/15
  - 22.4331s delete a h/2 ack=majority
  - 22.7629s put a h/2 v32.1 ack=2
  - 23.8643s cut a -> b
  - 23.9451s slow b x87
  - 24.3797s heal
  - 24.5478s delete b h/2
  - 25.7199s slow b x1
  - 34.1612s delete b h/2 ack=2
  - 34.4367s drop 1st pull b -> a
  - 34.4367s put b c/1 +1
  - 36.7843s drop 1st push b -> a
  - 36.7843s drop 1st ping a -> b
  - 36.7843s duplicate 1st ping b -> a after 2.860717ms
  - 36.7843s drop 1st step b -> a
  - 36.7843s drop 8th ping a -> b
  - 36.7843s drop 2nd pull a -> b
  - 36.7843s delete b h/3
  - 39.1104s partition b | a
  - 39.7226s put a h/2 v57.1
  - 39.7226s put b h/2 v57.1
  - 39.7231s delete b h/2
  - 39.7684s heal
  - 40.0947s partition a | b
  - 41.1408s delete a h/2
  - 41.1408s delete b h/2 ack=majority
  - 41.5545s drop 1st read-request b -> a
  - 41.5545s heal
  - 41.9173s put a h/2 v59.1
  - 41.9173s wait
