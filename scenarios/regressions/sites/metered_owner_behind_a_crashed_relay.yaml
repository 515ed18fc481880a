about: >
  Both owners are in a metered shop, and only one has a line to the hub. When that one crashes, the other dials only after its
  next probe. The hub said that the owners were still starting, and `SERVED` expected an answer. Found by seed 8907843.
seed: 1000

cluster:
  nodes: [hub, north1, north2]

sites:
  links:
    - north1 -> hub rate=128kbit rtt=700ms
    - north2 -> hub rate=128kbit rtt=700ms
    - north1 <-> north2 rate=1000000kbit rtt=2ms
  metered: [north1, north2]
  private: []
  away: []

timeline:
  - 1.1s cut north2 -> hub
  - 1.1s put north2 k1 v1 ttl=1s
  - 1.1s place =2x2
  - 1.1s crash north2
  - 1.1s restart north2
  - 1.1s crash north1
  - 1.1s restart north1
  - 38.1s get hub k1
