about: >
  Two sides collect garbage alone, and b stays down when they meet. The node that resyncs first has not copied the other's
  cut, but has seen all of its own. The other must not wait for b. From seed 17130996.

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s, forget_after: 20s, policies: s/=siblings }

timeline:
  - 5s  isolate c
  - 6s  put a s/a v
  - 6s  put a k/1..2500
  - 6s  put c s/c v
  - 7s  put a s/gone/a v
  - 7s  put c s/gone/c v
  - 8s  delete a s/gone/a
  - 8s  delete c s/gone/c
  - 40s crash a
  - 40s crash b
  - 41s remove a
  - 41s remove b
  - 52s restart a
  - 52s restart b
  - 60s crash b
  - 60s set delay 100ms..101ms
  - 60s heal
  - 62s crash a
  - 62s restart a
  - 78s expect get a s/c is v
  - 78s expect get c s/a is v
