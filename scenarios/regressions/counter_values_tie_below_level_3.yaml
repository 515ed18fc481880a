about: >
  Two values of a counter have one timestamp below cluster level 3. No vote decides between them, and the judge must not expect
  one. Found by seed 8511299.
seed: 8511299

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter h/2=history:prefer-local

network: { delay: 1ms..5ms, loss: 24.9%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 15, bandwidth: unlimited }

timeline:
  - 1s expire b cell/c/session never
  - 1.01s put b cell/c/session 6597069766656
  - 1.01s put a cell/c/session 7696581394432
