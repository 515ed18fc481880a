about: >
  A node of a shop takes the identity of its hub, which loses its disk before they have exchanged their tables. Neither knew the other
  as a member, so they refused each other for good. Found by seed 8017494.
seed: 8017494

cluster: { nodes: hub north1 north2 }
sites:
  links:
    - north1 north2 -> hub rate=128kbit rtt=700ms
    - north1 <-> north2
  metered: north1 north2

timeline:
  - 0s     crash hub
  - 10s    put north1 till/1 open
  - 75s    restart hub
  - 77.19s crash hub
  - 77.19s wipe hub
  - 77.19s restart hub
  - 77.3s  put north1 till/2 open
  - 79.3s  crash north1
  - 80s    restart north1
  - 110s   wait

check:
  - get everywhere till/2 is open
