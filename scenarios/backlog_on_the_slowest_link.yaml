about: >
  A backlog crosses a link of 32 kbit/s with a round trip of 3 s in about the link's own time, and nobody counts as down meanwhile.

cluster:
  nodes: hub shop

sites:
  links:
    - shop -> hub rate=32kbit rtt=3s

timeline:
  - 60s isolate shop
  - 100s put shop photo shelf size=500000
  - 101s put shop sale/1..500 size=200
  - 120s heal

check:
  - count hub sale/ is 500
