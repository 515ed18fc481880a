about: >
  Crashes swallow the events of a removal and of the return. The check of collections must still know that the member was away.
  Found by seed 8607573.
seed: 8607573

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s

timeline:
  - 1s put a k first
  - 2s crash a
  - 8s remove a
  - 8.002s crash b
  - 8.002s restart b
  - 9s put b gone v
  - 9s delete b gone
  - 11.099s corrupt a gone
  - 16s restart a
  - 16.005s crash a
  - 16.005s crash b
  - 16.005s restart a
  - 16.005s restart b
  - 17s wait
