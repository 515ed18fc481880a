about: >
  Node a waits until b confirms a sibling, and b deletes it without having received it. Both collect the tombstone. Node a must
  not push the sibling again. The story repeats this ten times, because it needs the right losses.
seed: 1

cluster:
  nodes: a b
  config: { suspect_timeout: 30s, tombstone_grace: 200ms, policies: k=siblings }

timeline:
  - 3s set loss 50%
  - repeat 10 every 6s:
    - 3s put a k{n} v ack=2
    - 3.005s get a k{n}
    - 3.012s delete b k{n} saw=last
