about: >
  A site works without the others.

cluster:
  nodes: a b c d
  config:
    placement: site/=1@site=berlin
  labels: { a: site=berlin, b: site=berlin }

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put c site/window open
  - 5s partition a b | c d
  - 10s put a site/door open ack=majority expect 200
  - 10s delete b site/window ack=majority expect 204
  - 15s heal

check:
  - get everywhere site/door is open
  - get everywhere site/window is absent
