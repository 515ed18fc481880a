about: >
  Two nodes lost their disks and wrote under origins of a generation that the third one had retired long ago. The
  third node therefore took their versions as seen.
name: deletes_on_two_new_disks
seed: 2

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..4.3ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000000 }

timeline:
  - 1s put c k1 v1
  - 1.01s crash b
  - 1.01s crash a
  - 1.01s wipe a
  - 1.01s crash c
  - 1.01s wipe c
  - 1.01s restart c
  - 1.01s restart a
  - 1.01s delete c k1
  - 11.01s restart b
  - 11.11s crash c
