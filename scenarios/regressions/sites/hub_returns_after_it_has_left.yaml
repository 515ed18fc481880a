about: >
  The hub leaves the cluster, and starts again later. It cannot dial the shop, and the two tills did not feel alone, so they never
  tried its address again. Found by a variation.

cluster: { nodes: hub north1 north2 }
sites:
  links:
    - north1 north2 -> hub rate=128kbit rtt=700ms
    - north1 <-> north2

timeline:
  - 20s  leave hub
  - 40s  put north1 till/1 open
  - 60s  join hub
  - 120s get hub till/1 is open
