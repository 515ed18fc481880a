about: >
  One node has doubled its partitions without waiting for the other. Each side counts its own majority, as `limit:majority-lost` says.
  The judge knew that only for the first rule of a key.
seed: 31001858

cluster:
  nodes: a b
  config: { rules_wait: false }

timeline:
  - 0s place =1x2
  - 1.1s put b k1 v1
  - 2.1s place =2x2
  - 2.1s crash a
  - 2.1s restart a
  - 2.1s put a k2 v2 ack=majority
  - 5.1s get b k2 read=majority
  - 7s wait
