about: >
  A hub gets a value with a stream that does not end in the usual way. It told a metered shop only with its next ping, five minutes later.
  The value had also crossed its link three times, because the stream began before the pipe was back.
seed: 19704498

cluster:
  nodes: [hub, north, east]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }
sites:
  links:
    - north -> hub rate=2000kbit rtt=3s
    - east -> hub rate=2000kbit rtt=200ms
  metered: [north]
  private: [north, east]
  away: []

timeline:
  - 90s isolate east
  - 90s put east k1 v0.0 size=600000
  - 95s delete north k2
