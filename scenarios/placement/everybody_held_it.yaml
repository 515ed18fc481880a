about: >
  All nodes hold a partition, and then one of them is enough. No majority read misses a write.

cluster:
  nodes: a b c d e
  config:
    placement: =1

workload: { keys: 24, rate: 10/s }

timeline:
  - 5s place =1x1
  - 6s put a k v0 ack=majority
  - 6500ms crash a
  - 6500ms restart a
  - 6800ms get c k read=majority
  - 7s put b k v1 ack=majority
  - 7500ms crash b
  - 7500ms restart b
  - 7800ms get d k read=majority
  - 8s put c k v2 ack=majority
  - 8500ms crash c
  - 8500ms restart c
  - 8800ms get e k read=majority
  - 9s put d k v3 ack=majority
  - 9500ms crash d
  - 9500ms restart d
  - 9800ms get a k read=majority
  - 10s put e k v4 ack=majority
  - 10500ms crash e
  - 10500ms restart e
  - 10800ms get b k read=majority
  - repeat 20 every 400ms:
      - 11s put a k w{n} ack=majority
      - 11200ms get e k read=majority
