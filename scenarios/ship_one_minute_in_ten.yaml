about: >
  A ship is online for one minute in ten. Its chart takes several of these minutes, and no byte of it is sent twice.

cluster:
  nodes: port ship

sites:
  links:
    - ship -> port rate=64kbit rtt=1800ms online=1m/10m
  metered: ship

timeline:
  - 2m put ship chart north-sea size=1000000
  - 3m put ship log/1..50 size=200
  - 4m put port orders return

check:
  - get port chart is found
  - count port log/ is 50
  - get ship orders is return
