about: >
  The clocks of a and c are ten minutes ahead, so a value has expired there and lives at b. Their collectors asked for all clocks at
  each look, twenty times a second, for as long as that lasted.

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms }
clocks: { compared: false }

timeline:
  - 2s  put b lease held ttl=5m
  - 3s  skew a +10m
  - 3s  skew c +10m
  - 4s  wait

check:
  - get b lease is held
