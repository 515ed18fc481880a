about: >
  A new shop fills its cache before it has met its hub, so its level is still 1. An eviction would be a plain delete, and take the
  hub's later write along.
seed: 7009248
cluster: { nodes: a b, config: { tombstone_grace: 4s, cache_limits: "page/=64KiB" } }
sites: { links: [b -> a rate=128kbit rtt=400ms] }
timeline:
  - 1s put b page/5s large2 size=10000 ttl=90000s
  - 1s put b page/4s v13 size=20000
  - 1s put b page/3s v17 size=20000
  - 1s put a page/5s large5 size=100
  - 1s put b page/2s v29 size=20000
