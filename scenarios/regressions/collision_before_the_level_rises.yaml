about: >
  Two values collide before the cluster has the level of marks. A new member then votes for the value that it copies, and the
  checks must accept that. Found by seed 8007191.
seed: 8007191

cluster:
  nodes: [a, b, c]
  later: [d]

disks: { persist: 1ms..80.5ms, on_crash: lose unpersisted, spikes: 1.7%, past_starts: 0 }

timeline:
  - 520.4ms put b k1 v1
  - 1.6081s put c k2 v2
  - 1.6081s put b k2 v3
  - 1.6932s crash b
  - 1.754s restart b
  - 1.764s put c k3 v4
  - 1.8934s join d
