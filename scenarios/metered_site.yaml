about: >
  Over a metered link, a value travels once, also with `ack=2`, and new deadlines travel without it, also after an outage.

cluster:
  nodes: hub ship

sites:
  links:
    - ship -> hub rate=1Mbit rtt=700ms
  metered: ship

timeline:
  - 60s put ship report daily size=100000 ack=2 expect 200
  - 70s put ship cell/session alice size=100000
  - repeat 5 every 10s:
      - 80s expire ship cell/session 10h
  - 3m put ship cell/large bob size=900000
  - 5m isolate ship
  - 9m expire ship cell/large 10h
  - 10m heal
  - 11m expect get hub report is found
