about: >
  Node a waits until b confirms a sibling, and b deletes it without having received it. Both collect the tombstone. Node a
  must not push the sibling again. Under policy lww, the collection would wait for the write.
seed: 20

cluster:
  nodes: a b
  config: { suspect_timeout: 30s, tombstone_grace: 1s, policies: k=siblings }

timeline:
  - 3s set loss 70%
  - 3s put a k1 v1 ack=2
  - 3.012s delete b k1 saw=last
  - 6.012s delete b k2 saw=last
  - 9s put a k3 v2
  - 12s put a k4 v3 ack=2
  - 12.001s get a k4
  - 12.012s delete b k4 saw=last
  - 17.012s put a k5 v4
