about: >
  Node b compares its rows with a before it drops a replica. A large entry takes longer on their link than the session
  waited, because it left only after `fetch_delay`. Each new session failed in the same way, so the move never ended.
seed: 3
last_phase: hold

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 4s
    policies: log/=history:prefer-network s/=siblings

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }
sites:
  links:
    - b -> a rate=128kbit rtt=30ms
  metered: []
  private: []
  away: []

timeline:
  - 0s place =2x1
  - 0s crash a
  - 75s restart a
  - 81.24s put a log/k v7 offset=1
  - 84.68s put a s/k v14 size=601
  - 85.52s put a large/1 large/1@85.52s@a size=200000
  - 90.82s put b s/k v24 size=601 saw=last
  - 93.5s put a log/k v31
