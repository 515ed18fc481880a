about: >
  The only holder of a key replaced v1 by v2, and v2 by v3. No message or inspection showed v2, so the check SIB took it
  for a fault that v3 does not name the garbage-collected v1.
seed: 5

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 3s
    policies: c/=counter cell/c/=counter h/5=siblings

network: { delay: 1ms..5ms }
disks: { persist: 1ms..5ms }

timeline:
  - 0s place =1x1
  - 0s put a h/5 v1
  - 1s crash a
  - 1s wipe a
  - 1s restart a
  - 1s get b h/5
  - 1s put a h/5 v2 saw=last
  - 1s delete b f/124
  - 1s get a h/5
  - 6s put b h/5 v3 saw=last
