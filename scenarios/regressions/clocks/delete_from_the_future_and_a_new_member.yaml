about: >
  A tombstone far ahead of the clocks waits, but is in the GC cut. A new member adopted that cut without the tombstone and
  without its GC watermark, so its next write of the key lost against the tombstone. Found by seed 6007366.

cluster:
  nodes: a b
  later: c
  config: { tombstone_grace: 8s }
clocks: { compared: false }

timeline:
  - 2s jump a +100000000s
  - 2100ms put a k old
  - 2200ms delete a k
  - 2300ms jump a -100000000s
  - 3s delete a j
  - 15s cut b -> c
  - 15s isolate a on step
  - 15s join c
  - 15500ms heal
  - 15500ms isolate a
  - 16500ms heal
  - 16500ms put c k new
  - 18500ms expect get a k is new

check:
  - get everywhere k is new
