about: >
  b confirms that it has everything, and finds a record corrupt while that answer is under way. a drops its replica before any
  message can tell it, and `DROP` must not blame it. Found by seed 17401896 with placement.

cluster:
  nodes: a b
  config: { placement: [=1x2@site=x] }

network: { delay: 60ms..60ms }

timeline:
  - 0s    label a site=x
  - 0s    label b site=x
  - 3s    put a k red
  - 4.9s  corrupt b k
  - 5s    label a site=y
  - 5s    crash a
  - 5s    restart a
  - 5.22s get b k
  - 7s    put b other x
