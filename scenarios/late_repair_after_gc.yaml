about: >
  A read repair is on its way for ten seconds. Meanwhile its key is deleted, and both nodes collect the tombstone. The
  repair must not bring the value back.

cluster:
  nodes: a b
  config: { tombstone_grace: 1s }

network: { delay: 20ms }

timeline:
  - 3s cut a -> b                         # b misses the write
  - 3s put a k red
  - 3020ms heal
  - 3020ms get a k read=2
  - 3055ms set delay 10s                  # only the repair is sent in this time
  - 3070ms set delay 20ms
  - 5s delete b k
  - 20s expect get everywhere k is absent
