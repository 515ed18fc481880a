about: >
  One turn collects a delete in a partition, and then reads the changes. The client has to start over, because the tombstone is
  gone.
seed: 10

cluster:
  nodes: [a]
  config:
    tombstone_grace: 1s

disks: { persist: 400ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =1x1
  - 0s put a k v1
  - 1s watch a ""
  - 1s delete a k
  - 1.9s put a other v2
  - 1.9s watch a ""
