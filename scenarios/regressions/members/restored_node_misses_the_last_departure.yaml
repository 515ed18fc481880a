about: >
  A restored node is cut off in its resync, and its only peer leaves. It waits until the operator removes that peer, as the simulator
  must.
seed: 1

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
    policies: k=siblings

timeline:
  - 1s put a k v1
  - 2s delay 1st push a -> b by 50ms
  - 2s snapshot b
  - 2s get a k
  - 2s put a k v2 saw=last
  - 2s delete a other
  - 3s crash b
  - 3s restore b
  - 3.9s leave a
  - 3.9s isolate b on pull
  - 3.9s restart b
  - 14.9s read b k
