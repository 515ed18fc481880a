about: >
  The two nodes of a new metered shop meet each other while their hub is not up yet. They then spared their line, and tried the hub
  again only after an hour.

cluster: { nodes: hub north1 north2 }
sites:
  links:
    - north1 north2 -> hub rate=128kbit rtt=700ms
    - north1 <-> north2
  metered: north1 north2

timeline:
  - 0s crash hub
  - 10s put north1 till/1 open
  - 75s restart hub
  - 110s get hub till/1 is open
