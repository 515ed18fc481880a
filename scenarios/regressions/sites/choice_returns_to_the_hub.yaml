about: >
  The shops have the lower ids, and each names itself while the hub is away. Afterwards, all name the hub again.

cluster: { nodes: hub a b, config: { redis_port: 6379 } }
sites: { links: [a b -> hub] }

timeline:
  - 30s redis a SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "hub 6379"
  - 31s stop hub
  - 70s redis a SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "a 6379"
  - 71s restart hub
  - 110s redis hub SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "hub 6379"
  - 110s redis b SENTINEL GET-MASTER-ADDR-BY-NAME mymaster is "hub 6379"
