about: >
  A metered site idles at under 100 MB a month, which the check THRIFT allows it.

cluster:
  nodes: hub ship

sites:
  links:
    - ship -> hub rate=1Mbit rtt=700ms
  metered: ship

timeline:
  - 60s put ship report daily
  - 3h expect get hub report is daily
