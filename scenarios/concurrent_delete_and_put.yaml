about: >
  Different nodes delete and write the same keys, close together and far apart. One node is down during the
  deletes, and one clock is behind. A delete is a version like any other: the later version wins everywhere,
  and an older write that arrives late does not restore a deleted key. Hazards: K1, K2, K3, E9, E10, E15, M32.

cluster:
  nodes: a b c

network: { delay: 1ms..50ms, loss: 5%, duplicate: 5%, tail: 1% }

clocks: { compared: false }

timeline:
  - 1s     put a k/1..40
  - 5s     crash c
  - 6s     delete a k/1..10        # c was down at these deletes
  - 7s     put b k/1 again         # deleted, then created again
  - 8s     delete b unknown        # a key that does not exist
  - 9s     restart c
  - 12s    jump a -2s              # later writes of a must still win over its earlier ones
  - 13s    put a k/20 later
  - 14s    delete a k/21
  - 15s    partition a | b c
  - 16s    delete a k/30
  - 17s    put b k/30 newer        # wins over a delete at a, whose clock is two seconds behind
  - 18s    put b k/31 older
  - 22s    delete a k/31           # four seconds later, which exceeds the lag of the clock
  - 24s    heal
  - 26s    put c race/1..20
  - 26s    delete a race/1..20     # concurrent with the writes: either may win, but the same one on all nodes
  - 26.5s  put b race/21..40

check:
  - replicas agree within 30s
  - get everywhere k/1 is again
  - get everywhere k/2 is absent
  - get everywhere unknown is absent
  - get everywhere k/20 is later
  - get everywhere k/21 is absent
  - get everywhere k/30 is newer
  - get everywhere k/31 is absent
  - get everywhere race/21 is found
  - get everywhere race/40 is found
