about: >
  Node b is still copying when it gets new rules, and a keeps the old ones. So b has the only replica for a while, but must not
  found its quorum: other replicas would end their copies with its data.
seed: 1

cluster:
  nodes: a b
  config: { stream_credit: 1 }

timeline:
  - 2s put a k/1..20
  - 8s drop 3rd..12th step a -> b
  - 9s crash b
  - 9s wipe b
  - 9s restart b
  - 11s place =1x2
  - 11s crash b
  - 11s restart b
  - 45s put b late yes ack=majority expect 503
  - 50s expect event b quorum-founded-alone is absent
  - 55s wait
