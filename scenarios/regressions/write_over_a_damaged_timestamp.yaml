about: >
  A flipped bit puts the timestamp of a record 33 s ahead. The write that replaces this record must not follow it, or the
  clocks of all nodes would.
seed: 18319484

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 17.805s apply a put t/24 call24 and put t/25 call25
  - 37.8434s jump c -32.101s
  - 52.9329s put b f/70 v1
  - 55.9579s delete c h/1
  - 56.1536s corrupt b
  - 56.1536s delete b h/1
  - 56.2536s delete b f/4
  - 56.2636s apply c put t/40 call40
