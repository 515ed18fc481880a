about: >
  Three shops start with one clock that is 90 days behind. They are most members, but follow their hub, and do not move it.

cluster: { nodes: hub s1 s2 s3 }
sites: { links: [s1 s2 s3 -> hub rate=1Mbit rtt=100ms], metered: s1 s2 s3 }
clocks: { skew: -2160h, hub: { skew: 0ms } }

timeline:
  - 1ms put hub early v ttl=50s
  - 20s put s1 offer tea ttl=24h
  - 30s get hub offer is tea
  - 30s get s2 early is v
  - 55s get hub early is absent
  - 55s get s2 early is absent
