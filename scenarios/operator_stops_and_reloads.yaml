about: >
  Nodes take their settings by the names of the configuration file. Sentinel clients leave a node that a reload makes read-only,
  and one that stops in order.

cluster:
  nodes: a b c
  config: { redis_port: 6379, redis_sentinel_name: shop, seed_nodes: [a] }

timeline:
  - 5s redis c SENTINEL GET-MASTER-ADDR-BY-NAME shop is "a 6379"
  - 6s configure a read_only true
  - 7s put a k before expect 200
  - 8s reload a
  - 9s put a k refused expect 503
  - 12s redis c SENTINEL GET-MASTER-ADDR-BY-NAME shop is "b 6379"
  - 13s stop b
  - 18s redis a SENTINEL GET-MASTER-ADDR-BY-NAME shop is "c 6379"
  - 19s configure b advertise_address elsewhere
  - 20s restart b
  - 25s put c k after ack=3 expect 200

check:
  - get everywhere k is after
