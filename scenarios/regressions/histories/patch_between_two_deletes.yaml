about: >
  A node collects the delete of a history, is cut off, and patches the absent key. The others delete the key again and write it
  anew. The patch has not known the second delete, so it does not change the new value.
seed: 1
cluster:
  nodes: a b c
  config:
    tombstone_grace: 1s
    policies: lon=history:local-over-network
timeline:
  - 3s put a lon/missed ....
  - 3s put a lon/known ....
  - 4s delete a lon/missed
  - 4s delete a lon/known
  - 20s isolate c
  - 21s put a lon/missed old
  - 22s delete a lon/missed
  - 23s put a lon/missed new
  - 23s put a lon/known new
  - 24s put c lon/missed LL offset=1
  - 24s put c lon/known LL offset=1
  - 26s heal
check:
  - get everywhere lon/missed is new
  - get everywhere lon/known is nLL
