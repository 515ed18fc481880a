about: >
  A tombstone becomes garbage while two minutes of data are on their way from a shop to its hub.
  The collection waits, so that the data crosses the link once.
seed: 1
cluster: { nodes: a b, config: { tombstone_grace: 20s } }
sites: { links: [b -> a rate=128kbit rtt=400ms] }
timeline:
  - 80s put a k v
  - 81s delete a k
  - 100s put b large/1..10 size=200000
  - 130s wait
