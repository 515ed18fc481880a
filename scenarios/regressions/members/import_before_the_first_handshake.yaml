about: >
  An empty node takes an import before it has met its cluster, so it is behind, but no copy. The checks must not take the imported
  version for a copied one. Found by seed 8017965.
seed: 1001

cluster:
  nodes: [a, b]

disks: { persist: 1ms..43.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 5.01s apply a put t/4 call4
  - 5.11s export a t/
  - 6.11s crash b
  - 6.11s redis a WATCH u/1 and MULTI and SET u/1 call36 and DEL u/4 and EXEC
  - 6.21s crash a
  - 6.21s restart a
  - 6.22s wipe b
  - 6.23s restart b
  - 6.24s drop 1st handshake b -> a
  - 6.24s import b
  - 6.34s crash a
  - 6.34s redis b WATCH u/1 and MULTI and SET u/1 call30 and DEL u/4 and EXEC
