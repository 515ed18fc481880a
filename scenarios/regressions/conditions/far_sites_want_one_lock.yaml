about: >
  A hub and two far shops want one lock under majority_prefixes. With a keeper of its own, each would overtake the others, and none
  would be confirmed.

cluster: { nodes: a b c, config: { majority_prefixes: [locks/] } }
sites: { links: [b c -> a rtt=300ms] }

timeline:
  - 20s redis b SET locks/warm up NX is OK
  - 30s redis b SET locks/x bob NX is (nil)
  - 30s redis c SET locks/x cid NX is (nil)
  - 30s redis a SET locks/x ann NX is OK
  - 40s heal

check:
  - get everywhere locks/x is ann
