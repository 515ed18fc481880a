about: >
  The hub confirms the delete of a metered shop, but tells its whole state only in a ping. The shop did not ask for that state, and kept
  the tombstone until the next sync session.
last_phase: hold

cluster:
  nodes: hub shop
  config: { tombstone_grace: 200ms }
sites: { links: [shop -> hub rate=1Mbit rtt=100ms], metered: shop }

timeline:
  - 25s isolate shop
  - 26s crash shop
  - 27s restart shop
  - 28s redis shop XADD sales * receipt 1
  - 28.111s crash shop
  - 28.26s redis hub XTRIM sales MAXLEN 1
  - 29.511s restart shop
  - 54.511s heal
  - 57.794s redis shop DEL sales is 1
