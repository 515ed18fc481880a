about: >
  A client asks for changes while the disk is busy. The next turn collects a delete, and then reads the changes. The client
  has to start over, because the tombstone is gone.
seed: 1

cluster:
  nodes: a
  config: { tombstone_grace: 1s }
disks: { persist: 400ms }
timeline:
  - 0s place =1x1
  - 2s put a k v
  - 2.8s watch a ""
  - 3s delete a k
  - 3.9s put a other v
  - 4.0s watch a ""
  - 10s watch a ""
