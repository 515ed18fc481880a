about: >
  A removed member returns with the delete of a history, after the others have retired its origin. They seem to have seen it, but
  the member must not collect it before a sync session has copied it.
seed: 7004446
last_phase: hold

cluster:
  nodes: [a, c, b]
  config:
    forget_after: 20s
    gossip_interval_min: 500ms
    gossip_interval_max: 500ms
    sync_interval: 3600s
    tombstone_grace: 1s
    policies: first=history:prefer-network
    stream_credit: 64

network: { delay: 20ms..21ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 700ms read a k/18
  - 750ms apply a put k/18 x701 if=read
  - 1s put a k/1..100
  - 1s wait
  - 1s put a k/1..100
  - 2s put c first yes
  - 3.186s read b k/42
  - 3.236s apply b put k/42 x702 if=read
  - 8s isolate c
  - 9s put c late yes
  - 9s delete c first
  - 10s crash c
  - 37s put a color red
  - 38s crash b
  - 39s restart b
  - 40s put b shape round
  - 41s put a color red
  - 42s crash b
  - 43s restart b
  - 44s put b shape round
  - 45s put a color red
  - 46s crash b
  - 47s restart b
  - 48s put b shape round
  - 49s put a color red
  - 50s crash b
  - 51s restart b
  - 52s put b shape round
  - 53s put a color red
  - 54s crash b
  - 55s restart b
  - 56s put b shape round
  - 57s put a color red
  - 58s crash b
  - 59s restart b
  - 60s put b shape round
  - 61s put a color red
  - 62s crash b
  - 63s restart b
  - 64s put b shape round
  - 65s put a color red
  - 66s crash b
  - 67s restart b
  - 68s put b shape round
  - 75s crash b
  - 75s wipe b
  - 76s restart b
  - 77.5s heal
  - 77.5s isolate a
  - 78s restart c
  - 84s heal
