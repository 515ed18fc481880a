about: >
  A shop has taken the identity of its hub's cluster, but the hub loses its disk before they have exchanged their tables. The shop
  knows no member, so it joins the cluster that it now finds at its seed node.
seed: 3007616

cluster: { nodes: a b }
sites: { links: [b -> a rate=128kbit rtt=400ms] }

timeline:
  - 100ms crash a
  - 100ms wipe a
  - 100ms restart a
  - 1s put a k v

check:
  - get everywhere k is v
