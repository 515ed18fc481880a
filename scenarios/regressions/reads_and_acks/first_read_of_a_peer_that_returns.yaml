about: >
  A node starts, and its first read of a peer's log fails because the peer is cut off and then counts as down. The peer returns
  within the same handshake and has the same versions. The node must read its log then, and not at a random check much later.
seed: 1
last_phase: hold

cluster:
  nodes: [a, b, c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter

network: { delay: 8.7ms..28.3ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 10ms
  drift: 0ppm
  a: { skew: -261ms, granularity: 10ms, drift: 208ppm }
  b: { skew: +0s, granularity: 10ms, drift: 331ppm }
  c: { skew: +0s, granularity: 10ms, drift: -256ppm }
  d: { skew: +0s, granularity: 10ms, drift: -447ppm }
disks: { persist: 1ms..9.5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 3.5899s put b h/1 v4.1
  - 3.6122s crash c on forwarded-request
  - 4.6222s restart c
  - 5.6303s crash a on step
  - 5.9984s restart a
  - 6.3273s crash b on forwarded-reply
  - 6.3649s restart b
  - 6.6621s slow c x93
  - 6.8349s slow c x1
  - 10.8139s place =1x2
  - 10.9072s put d h/1 v16.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 11.8785s crash c
  - 11.8785s restart c
  - 11.9265s crash a
  - 11.9265s restart a
  - 12.5386s crash d
  - 12.5386s restart d
  - 12.7718s crash b
  - 12.7718s restart b
  - 14.9698s add b cell/c/renewed 64
  - 17.1644s set loss 0.724
  - 19.3086s redis c WATCH u/3 and MULTI and SET u/3 call36 and DEL u/4 and EXEC
  - 19.9642s set loss 0%
  - 21.8941s set delay 22.9ms..279.2ms
  - 23.0951s crash b
  - 23.0951s restart b
  - 23.9915s partition c | b | d | a
  - 24.1883s heal
  - 24.9548s cut c -> a
  - 24.9548s cut c -> b
  - 24.9548s cut c -> d
  - 25.016s crash b before-sync
  - 25.217s restart b
  - 26.6873s set delay 8.7ms..28.3ms
  - 27.559s heal
  - 27.6371s cut a -> d
  - 27.6371s cut a -> b
  - 27.6371s cut a -> c
  - 28.6381s heal
  - 31.7705s partition c | b a d
  - 33.5651s crash a
  - 33.5651s restart a
  - 34.1696s capacity a 64
  - 34.1696s crash a
  - 34.1696s restart a
  - 34.6384s heal
  - 35.0239s crash a
  - 35.0239s restart a
  - 40.5433s set loss 63.7%
  - 40.6821s set loss 0%
  - 43.2637s stop c
  - 44.2647s restart c
  - 44.5312s partition c | b a d
  - 44.6973s stop b
  - 45.2185s put d f/79 v79.1
  - 45.4135s restart b
  - 45.4268s crash a after-sync
  - 45.5302s heal
  - 46.1226s put c h/1 v80.1
  - 47.0812s restart a
  - 47.095s crash d after-sync
  - 47.6304s slow b x76
  - 47.8813s put a h/2 v84.1
  - 48.095s restart d
  - 48.9169s put b h/3 v85.1
  - 49.4706s cut b -> d
  - 49.4706s cut a -> d
  - 49.4706s cut c -> d
  - 50.1726s watch b "" limit=1
  - 51.6005s put c h/1/90 v90.1
  - 52.5646s set loss 0.407
  - 53.342s capacity a 1
  - 53.342s crash a
  - 53.342s restart a
  - 54.0402s jump b -1.838s
  - 54.7829s set loss 0%
  - 55.1112s crash c
  - 55.1112s restart c
  - 56.7748s add a cell/limit 4096
  - 58.0177s put a h/1 v103.2
  - 58.5795s heal
  - 59.7526s get c h/3
