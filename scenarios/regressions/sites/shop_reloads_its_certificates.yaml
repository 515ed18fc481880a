about: >
  A reload forgets the certificates of the other shops. Their answers carried none, so the shop refused them for minutes.

cluster:
  nodes: hub north south

sites:
  links:
    - north south -> hub rtt=30ms

timeline:
  - 30s put north order/1 tea ack=3 expect 200
  - 33s reload north
  - 34s put north order/2 rice ack=3 expect 200
  - 40s reload north
  - 40s reload south
  - 41s put south order/3 soup ack=3 expect 200
