about: >
  A new ship asked for its first step before its pipe was open. It took the slow answer for a lost one, and fetched a large value
  twice. Its copy then needed a further window.

cluster:
  nodes: hub
  later: ship

sites:
  links:
    - ship -> hub rate=64kbit online=1m/10m

timeline:
  - 5s put hub chart v size=600000
  - 600s join ship
  - 1400s expect get ship other is absent
