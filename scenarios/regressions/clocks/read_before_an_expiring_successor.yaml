about: >
  A resync removes a value because its successor has a deadline and is in a GC cut. Until that one has arrived, the node must
  not call the key absent.

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms }

network: { delay: 20ms..21ms }

timeline:
  - 2s put b k old
  - 3s snapshot a
  - 4s put b k new ttl=1h
  - 4.5s delete c other
  - 12s crash a
  - 12s restore a
  - 15s isolate a on pull
  - 15s restart a
  - 17s read a k is unavailable
  - 25s heal

check:
  - get everywhere k is new
