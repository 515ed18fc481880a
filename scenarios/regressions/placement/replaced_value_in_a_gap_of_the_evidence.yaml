about: >
  The keys k and other/5600 share a GC watermark, and only the second is deleted, without evidence. A resync removes the replaced
  value of k, because it cannot tell. Until the new value has arrived, the node must not call the key absent.

cluster:
  nodes: a b c
  config: { old_deletes: true, tombstone_grace: 200ms }

network: { delay: 20ms..21ms }

timeline:
  - 2s put b k old
  - 3s snapshot a
  - 4s delete c other/5600
  - 10s crash a
  - 10s restore a
  - 11s put b k new
  - 15s isolate a on pull
  - 15s restart a
  - 17s read a k is unavailable
  - 25s heal

check:
  - get everywhere k is new
