about: >
  A value lost a vote before any reply or push had shown it. The check VOTE counted one value, and allowed no vote.
seed: 4

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms }
disks: { persist: 1ms..3.5ms }

timeline:
  - 110ms put b k1 v1
  - 110ms place =1x2
  - 210ms crash a
  - 210ms restart a
  - 310ms crash c
  - 320ms restart c
  - 320ms put a k1 v2
  - 1.32s cut a -> c
  - 1.32s cut a -> b
  - 1.33s put a k2 v3
  - 7.83s put a k1 v4
  - 7.83s put c k1 v5 ack=2
  - 7.83s heal
  - 7.84s crash b
