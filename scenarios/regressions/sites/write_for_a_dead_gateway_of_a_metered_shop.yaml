about: >
  The hub pushes a write to the gateway of a metered shop, which has just crashed. The next gateway must fetch it within `catchup_interval`.

cluster: { nodes: h n1 n2, labels: { n1: zone=north, n2: zone=north } }
sites: { links: [n1 <-> n2, n1 n2 -> h rate=128kbit rtt=700ms], metered: [n1, n2] }
last_phase: hold
timeline:
  - 200s crash n1
  - 201s put h k v
  - 250s get n2 k is v
  - 400s wait
