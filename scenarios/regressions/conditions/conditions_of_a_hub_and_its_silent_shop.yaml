about: >
  The line of a metered shop has just failed. Hub and shop each decide their conditions at once.

cluster: { nodes: hub shop }
sites: { links: [shop -> hub rate=1Mbit rtt=100ms], metered: shop }

timeline:
  - 30s isolate shop
  - 30.1s redis hub SET lock hub NX is OK
  - 30.1s redis shop SET till open NX is OK
  - 30.3s get hub lock is hub
  - 30.3s get shop till is open
  - 50s heal
