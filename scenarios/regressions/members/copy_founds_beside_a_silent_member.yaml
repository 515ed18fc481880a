about: >
  a and b lose their disks, and only the slow c has t/5. b has not heard what c has, so it must not found the quorum: a would
  end its copy with the data of b. Found by seed 18700977 of random-dense.
seed: 3

cluster:
  nodes: [a, b, c]

network: { delay: 25.4ms..45.8ms, loss: 21%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  c: { skew: +10ms, granularity: 1ms, drift: 246ppm }
disks: { persist: 1ms..183.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 10ms put a h/3 v1
  - 950ms crash b
  - 1.95s crash a
  - 1.96s wipe a
  - 1.96s restart a
  - 1.96s apply c put t/5 call5 size=280000
  - 1.96s wipe b
  - 3.06s restart b
  - 3.06s slow c x61
  - 3.46s export b ""
  - 8.46s export b t/
