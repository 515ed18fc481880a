about: >
  An expired value far ahead of the clocks waits, but is in the GC cut. A new member adopts that cut, and never receives the
  value. Its next write of the key must not lose against it. Found by seed 8804258.
seed: 8804258

cluster:
  nodes: [a, b]
  later: [c]
  config:
    tombstone_grace: 8s
clocks: { compared: false }

timeline:
  - 2s jump a +100000000s
  - 2.1s put a k old
  - 2.2s delete a k
  - 2.3s jump a -100000000s
  - 3s delete a j
  - 3.413s put a k x701 size=5000 ttl=2s
  - 15s cut b -> c
  - 15s isolate a on step
  - 15s join c
  - 15.5s heal
  - 15.5s isolate a
  - 16.5s heal
  - 16.5s put c k new
  - 18.5s get a k is new
