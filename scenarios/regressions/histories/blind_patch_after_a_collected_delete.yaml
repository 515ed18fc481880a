about: >
  A removed member that has never seen a key returns with a patch of it. The network has deleted the key, written it anew, and
  collected the delete. The patch lands on no new value, and that of a key which nobody has deleted stays.
seed: 1
cluster:
  nodes: a b c
  config:
    tombstone_grace: 2s
    policies: lon=history:local-over-network nol=history:network-over-local pl=history:prefer-local
timeline:
  - 2s isolate c
  - 3s put a lon/soon ....
  - 3s put a nol/soon ....
  - 3s put a pl/soon ....
  - 6s delete a lon/soon
  - 6s delete a nol/soon
  - 6s delete a pl/soon
  - 7s put a lon/soon new
  - 7s put a nol/soon new
  - 7s put a pl/soon new
  - 8s put c lon/soon LL offset=0
  - 8s put c nol/soon LL offset=0
  - 8s put c pl/soon LL offset=0
  - 8s put c lon/own LL offset=0
  - 15s remove c
  - 40s heal
check:
  - get everywhere lon/soon is new
  - get everywhere nol/soon is new
  - get everywhere pl/soon is LL
  - get everywhere lon/own is LL
