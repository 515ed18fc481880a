about: >
  Two sides edit a history with the strategy `fail`, and add to a set. One side is a single node, which the operator removes
  and which returns without a restart. All nodes then refuse to read the history, until a client replaces both branches.

cluster:
  nodes: a b c
  config: { policies: doc=history:fail }

timeline:
  - 2s  put a doc draft
  - 4s  isolate c
  - 5s  put a doc ours
  - 5s  put c doc theirs
  - 6s  redis a SADD editors ann
  - 6s  redis c SADD editors cy
  - 10s expect member a c is down
  - 11s remove c
  - 13s expect member b c is absent
  - 15s heal
  - 35s get everywhere doc is conflict
  - 36s put b doc blind expect 409
  - 37s put b doc merged saw=last expect 200

check:
  - get everywhere doc is merged
  - member everywhere c is alive
  - event everywhere history-forked is found
  - event anywhere forgotten-returned is found
  - redis everywhere SMEMBERS editors is "ann cy"
