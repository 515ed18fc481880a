about: >
  A key with policy history is deleted and then written by 266 runs of two nodes, more than a version vector
  can name. Later writes therefore no longer name the deleted value as an ancestor. A node that returns from a
  backup before the delete still has this value, which must not become visible again.
name: delete_before_many_restarts
seed: 1

cluster:
  nodes: a b c
  config:
    sync_interval: 1s
    gossip_interval: 500ms
    tombstone_grace: 500ms
    policies: log/=history:local-over-network

network: { delay: 1ms..5ms }

timeline:
  - 1000ms put c log/k secret
  - 3000ms snapshot c
  - 4000ms delete a log/k
  - 5000ms put b log/k now
  - repeat 133 every 800ms:             # two runs each, so 266 runs write the key
      - 6000ms crash a
      - 6050ms restart a
      - 6250ms put a log/k a{n}
      - 6400ms crash b
      - 6450ms restart b
      - 6650ms put b log/k b{n}
  - 132400ms delete a log/k
  - 152400ms expect get a log/k is absent
  - 152500ms crash c
  - 152900ms restore c
  - 153400ms restart c
  - 162400ms get a log/k
check:
  - replicas agree within 30s
  - get everywhere log/k is absent
