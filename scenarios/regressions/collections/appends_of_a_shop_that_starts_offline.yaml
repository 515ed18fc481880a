about: >
  A metered shop restarts without its line. It had never measured that line, took the hub for near, and let XADD wait for it.

cluster: { nodes: hub shop }
sites: { links: [shop -> hub rate=1Mbit rtt=100ms], metered: shop }

timeline:
  - 25s isolate shop
  - 26s crash shop
  - 27s restart shop
  - 28s redis shop XADD sales * receipt 1
  - 28500ms redis shop XLEN sales is 1
  - 28600ms crash shop
  - 30s restart shop
  - 45s heal

check:
  - redis everywhere XLEN sales is 1
