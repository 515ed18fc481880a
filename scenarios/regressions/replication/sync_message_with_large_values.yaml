about: >
  Node b misses twenty values, each of which fills more than half of a message. A sync session sent one value more than
  its budget, so the message was too large for the wire, and the session never succeeded.

cluster:
  nodes: a b
  config: { sync_interval: 200ms, catchup_interval: 200ms, stream_credit: 600 }

network: { delay: 200ms }

timeline:
  - 4s  crash b
  - repeat 20 every 10ms:
    - 5s  put a k/{n} "{n} 0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789"
  - 8s  restart b
  - 40s get a k/1

check:
  - replicas agree within 30s
  - count everywhere k/ is 20
