about: >
  A peer finds the probe of a sweep stable twice, and collects it. The sweeper followed before it had found that itself,
  gave up its plan, and wrote the next probe. This went on for ever.

cluster:
  nodes: a b c
  config: { placement: [=1x3], tombstone_grace: 200ms }

timeline:
  - 3s redis a HSET k x 1 and EXPIRE k 1
