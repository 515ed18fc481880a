about: >
  Histories are truncated below a full write that all members have, at different times on different nodes.
  Links are cut, one node is slow, one returns from a backup with the old history, and one lost a record to
  corruption. No concurrent write is lost, old transactions do not return, and all nodes show the same value.
  Hazards: E6.

cluster:
  nodes: a b c
  config:
    sync_interval: 500ms
    gossip_interval: 500ms
    tombstone_grace: 1s
    policies: log/=history:local-over-network

network: { delay: 1ms..20ms, loss: 2%, duplicate: 2% }

timeline:
  - 1s    put a log/k "old."
  - 1s    put a log/gone "old."
  - 1s    put a log/beside "old."
  - 2s    put b log/k ld offset=4
  - 3s    snapshot c
  - 4s    put b log/k new               # the checkpoint
  - 4s    delete b log/gone
  - 5s    pause b                       # truncates seconds after the others
  - 9s    resume b
  - 10s   corrupt a log/k                   # restored from nodes that have truncated the history
  - 12s   put c log/k N offset=0
  - 13s   partition a b | c
  - 14s   put c log/beside BB offset=2  # concurrent with the next checkpoint
  - 14s   put a log/beside "full"
  - 20s   heal
  - 28s   put b log/k next              # the next checkpoint
  - 36s   crash c
  - 37s   restore c
  - 38s   restart c
  - 38200ms put c log/k XX offset=1     # a patch of the old history
  - 38200ms put c log/gone YY offset=1
  - 50s   put a log/k whole             # overrules the orphaned patch
  - 50s   put b log/gone again

check:
  - replicas agree within 30s
  - get everywhere log/k is whole
  - get everywhere log/gone is again
  - get everywhere log/beside is fuBB
