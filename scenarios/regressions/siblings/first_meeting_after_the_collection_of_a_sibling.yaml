about: >
  A shop writes before it has ever met its hub, which collects an expired value of that key meanwhile. The write is orphaned like that
  of a removed member, and the judge must know.
seed: 2

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 4s
    policies: s/=siblings

sites:
  links:
    - b -> a rate=128kbit rtt=400ms

timeline:
  - 0s crash a
  - 80s restart a
  - 80s put b s/k v1
  - 80s put a s/k v2 ttl=3s
