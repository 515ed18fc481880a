about: >
  A large value waits for its second copy while the link is cut. When the hub returns, it pulls the value. A repeated push would send
  the same bytes again.
seed: 385

cluster: { nodes: hub north, config: { tombstone_grace: 120s } }

sites:
  links: [north -> hub rate=2000kbit rtt=200ms]
  private: [north]

timeline:
  - 130s isolate hub
  - 135s put north k1 v0.0 ack=2
  - 135.01s put north k1 v0.1
  - 140.01s put north small v size=20000 ack=majority
  - 140.71s put north large v size=600000 ack=2
  - 141.41s delete hub k0 ack=majority
  - 142.11s heal
