about: >
  A write without an answer takes the place of an equal sibling, and is replaced before any message has shown it. The checks must
  accept it. Found by seed 8714437.
seed: 2

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    policies: h/1=siblings h/2=history:prefer-local h/4=history:local-over-network h/5=siblings h/6=history:fail h/8=history:local-over-network

timeline:
  - 0s place =2x1
  - 1s delay 3rd forwarded-request b -> a by 100ms
  - 1s put b h/1 v56.1 saw=last
  - 1s put a h/1 v56.1 saw=last
  - 1s put b h/2 v57.2 offset=0
  - 1s crash a
  - 1s put b h/2 v59.1
  - 1s restart a
  - 1s get a h/1
  - 1.7s put a h/1 v66.1 saw=last
  - 1.7s crash a
