about: >
  b replaces a sibling while a is removed. a resyncs, drops that sibling, and crashes before any message has carried the write that
  replaced it. The check must know this write from its acknowledgement.

cluster:
  nodes: a b
  config: { tombstone_grace: 1s, policies: s/=siblings }

timeline:
  - 1s  put a s/k first
  - 2s  crash a
  - 8s  remove a
  - 9s  put b gone v
  - 9s  delete b gone
  - 14s get b s/k
  - 15s put b s/k second saw=last
  - 16s restart a
  - 16.1s crash a

check:
  - get everywhere s/k is second
