about: >
  A member meets a peer, and writes a value before that peer's handshake arrives. The handshake names this value and its
  rival. The member has not copied its own value, so it keeps its vote.
seed: 1

cluster:
  nodes: [a, b, c]
  later: [d]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 1.01s join d
  - 1.01s delete a k1
  - 1.01s cut c -> b
  - 1.01s cut c -> d
  - 1.01s crash b
  - 1.01s restart b
  - 1.11s put d k2 v1
  - 1.11s put c k2 v2
  - 1.21s heal
