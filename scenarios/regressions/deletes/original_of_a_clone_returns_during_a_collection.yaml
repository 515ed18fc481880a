about: >
  A clone has removed the name of its original, which returns in the turn of a garbage collection. The check must not count it as a
  member before that.
seed: 5

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 1s

disks: { persist: 1ms..243.7ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 903.9ms clog a
  - 903.9ms crash b
  - 913.9ms clone a b
  - 913.9ms restart b
  - 913.9ms crash c
  - 923.9ms restart c
  - 5.8239s delete b k1
  - 6.8239s unclog a
