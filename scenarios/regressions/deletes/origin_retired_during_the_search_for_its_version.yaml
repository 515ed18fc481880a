about: >
  The only copy of a record is corrupt, and the questions for it are lost. Its origin is retired meanwhile, so the lost dot counts
  as seen. The key must stay in quarantine, and listings must name it.
seed: 1

cluster:
  nodes: a b
  config: { stream_credit: 64, tombstone_grace: 1s }

timeline:
  - 1s put a first yes
  - 2s drop 1st..2000th read-request a -> b
  - 2s isolate a
  - 2s put a k red
  - 2.1s corrupt a k
  - 2.2s get a k
  - 2.3s crash a
  - 2.3s restart a
  - 2.4s heal
  - repeat 12 every 2s:
    - 3s crash b
    - 3s restart b
    - 4s put b other/{n} v
  - 40s list a k is 1
  - 41s wait
