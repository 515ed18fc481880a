about: >
  The first call of north2 fails, so it reaches the hub through north1. When that dies, the hub has no path until north2 dials,
  and calls it down. The checks must accept it. Found by seed 8717024.
seed: 8717024

cluster:
  nodes: [hub, north1, north2]

sites:
  links:
    - north1 -> hub rate=128kbit rtt=700ms
    - north2 -> hub rate=128kbit rtt=700ms
    - north1 <-> north2 rate=1000000kbit rtt=2ms
  metered: [north1, north2]

timeline:
  - 0s crash hub
  - 10s put north1 till/1 open
  - 71.951s cut north2 -> hub
  - 71.965s read north2 till/1
  - 71.984s put north1 till/1 x701 ttl=1s
  - 72.008s list north2 "" limit=1 reverse
  - 72.012s watch north2 ""
  - 72.016s crash north1 after-sync
  - 72.316s restart north1
  - 75s restart hub
  - 110s get hub till/1
