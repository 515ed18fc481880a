about: >
  Node a has put a record in quarantine. Node d remembered that a had once seen its version, and dropped the only sound copy.
seed: 95

cluster:
  nodes: [a, b]
  later: [d]
  config:
    tombstone_grace: 200ms

network: { delay: 1.6ms..9.8ms, loss: 1.9%, duplicate: 17.2%, corrupt: 0%, late: 0%, burst: 1, bandwidth: 8000 }
disks: { persist: 1ms..5.8ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 0s place =2x1 f/1=1@site=x
  - 0s label a site=x zone=2
  - 0s label d site=x
  - 2.135s pause b
  - 2.235s join d
  - 2.2544s read d f/2
  - 2.2673s watch d ""
  - 2.2673s resume b
  - 2.6473s put a f/5%FF%FE v5.1
  - 3.7973s corrupt a
  - 3.8073s leave d
  - 3.8173s pause b
