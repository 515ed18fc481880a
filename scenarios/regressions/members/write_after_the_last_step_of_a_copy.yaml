about: >
  b takes a write while the last step of the copy is on its way to a. a is then as stale as any replica that awaits a push,
  and ABSENT must allow that. Found by seed 18802362 of random-dense.
seed: 1

cluster:
  nodes: [a, b]

network: { delay: 23.5ms..112.3ms, loss: 0%, duplicate: 25.6%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: 8000 }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..97.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 930ms put a f/1 v1.1
  - 2.1675s put b f/4 v4.1
  - 2.1775s put a f/4 v4.2
  - 2.1775s apply b put t/10 call10 and put t/11 call11 and put u/1 call9 if=absent
  - 2.4948s crash a
  - 2.4948s wipe a
  - 2.5565s restart a
  - 3.4338s crash b
  - 3.4338s restart b
  - 3.4394s put b f/14 v14.1
  - 4.0294s put b h/1 v16.1
  - 4.1294s read a h/1
