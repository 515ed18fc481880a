about: >
  A removed member deletes a counter. The others have folded their earlier increments, which all go. The later ones stay.
seed: 3007804

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 1s
    stream_credit: 1000
    buggify: drop-pull

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 2s add a cell/hits 1
  - 3s isolate c
  - 3s crash c
  - 6s remove c
  - 7s restart c
  - 8s add c cell/hits 100
  - 9s add c cell/hits 1000
  - 10s crash a
  - 10s restart a
  - 11s add a cell/hits 1
  - 12s crash a
  - 12s restart a
  - 13s add a cell/hits 1
  - 14s crash a
  - 14s restart a
  - 15s add a cell/hits 1
  - 16s crash a
  - 16s restart a
  - 17s add a cell/hits 1
  - 18s crash a
  - 18s restart a
  - 19s add a cell/hits 1
  - 20s crash a
  - 20s restart a
  - 21s add a cell/hits 1
  - 22s crash a
  - 22s restart a
  - 23s add a cell/hits 1
  - 24s crash a
  - 24s restart a
  - 24.881s delete c cell/hits
  - 25s add a cell/hits 1
  - 26s crash a
  - 26s restart a
  - 27s add a cell/hits 1
  - 28s crash a
  - 28s restart a
  - 29s add a cell/hits 1
  - 35s heal
