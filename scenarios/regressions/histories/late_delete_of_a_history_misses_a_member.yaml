about: >
  Node d deletes a history while it is cut off, and the others retire its origin. After its return, only sync sessions
  copy that delete. The first nodes that had it collected it, so c kept the value for good.
seed: 9107544
last_phase: hold

cluster:
  nodes: [a, b, c, d]
  config:
    forget_after: 6s
    gossip_interval_min: 500ms
    gossip_interval_max: 500ms
    sync_interval: 1s
    tombstone_grace: 1s
    policies: k/1=history:prefer-network
    stream_credit: 64

network: { delay: 1ms..10ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1s put a k/1 k/1@1s@a
  - 1s put a k/2 k/2@1s@a
  - 1s put a k/3 k/3@1s@a
  - 1s put a k/4 k/4@1s@a
  - 1s put a k/5 k/5@1s@a
  - 1s put a k/6 k/6@1s@a
  - 1s put a k/7 k/7@1s@a
  - 1s put a k/8 k/8@1s@a
  - 1s put a k/9 k/9@1s@a
  - 1s put a k/10 k/10@1s@a
  - 1.448s watch d "" limit=1
  - 1.511s get d k/1
  - 1.765s watch d "" limit=1
  - 2s put d first yes
  - 3s isolate d
  - 4s put d own yes
  - 5s delete d k/10
  - 13s delete a k/1
  - 13s delete a k/2
  - 13s delete a k/3
  - 13s delete a k/4
  - 13s delete a k/5
  - 15s put a color red
  - 16s crash b
  - 17s restart b
  - 18s put b shape round
  - 19s put a color red
  - 20s crash b
  - 21s restart b
  - 21.02s get c color read=majority
  - 21.063s list c ""
  - 21.24s read c color
  - 22s put b shape round
  - 23s put a color red
  - 24s crash b
  - 25s restart b
  - 26s put b shape round
  - 27s put a color red
  - 28s crash b
  - 29s restart b
  - 30s put b shape round
  - 31s put a color red
  - 32s crash b
  - 33s restart b
  - 34s put b shape round
  - 35s put a color red
  - 36s crash b
  - 37s restart b
  - 38s put b shape round
  - 39s put a color red
  - 40s crash b
  - 41s restart b
  - 42s put b shape round
  - 43s put a color red
  - 44s crash b
  - 45s restart b
  - 46s put b shape round
  - 50s heal
