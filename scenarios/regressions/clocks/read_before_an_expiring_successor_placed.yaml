about: >
  `read_before_an_expiring_successor` with placement rules. The fault waits until the resync of the partition has begun.

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms, placement: [=1x3] }

network: { delay: 20ms..21ms }

timeline:
  - 2s put b k old
  - 3s snapshot a
  - 4s put b k new ttl=1h
  - 4.5s delete c other
  - 12s crash a
  - 12s restore a
  - 15s restart a
  - 15.15s isolate a on pull
  - 17s read a k is unavailable
  - 25s heal

check:
  - get everywhere k is new
