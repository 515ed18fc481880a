about: >
  The two tills of a metered shop reach each other, so neither felt alone, and they dialled their lost hub only every five minutes.
  After a restart during the outage it took longer still. Found by seed 8901037.

cluster: { nodes: hub north1 north2 }
sites:
  links:
    - north1 north2 -> hub rate=128kbit rtt=700ms
    - north1 <-> north2
  metered: north1 north2

timeline:
  - 5s   crash hub
  - 5s   put north1 till/1 open
  - 40s  restart hub
  - 85s  get hub till/1 is open
  - 90s  crash hub
  - 90s  crash north1
  - 90s  crash north2
  - 91s  restart north1
  - 91s  restart north2
  - 100s put north2 till/2 open
  - 200s restart hub
  - 245s get hub till/2 is open
