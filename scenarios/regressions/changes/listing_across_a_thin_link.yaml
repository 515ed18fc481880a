about: >
  One page of a listing needs over 30 s on its link, and still arrives. From seed 39 of random-mixed.

cluster: { nodes: a b, labels: { a: site=hub }, config: { placement: [{ prefix: large/, on: site=hub }] } }
sites: { links: [b -> a rate=128kbit rtt=100ms] }

timeline:
  - 60s put a large/1 v size=700000
  - 65s list b large/ is 1
