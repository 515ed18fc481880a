about: >
  A tombstone leaves evidence while it waits for its removal, and a new value replaces it before it is in any GC cut.
  Node c returns from a backup with the deleted value. Its resync removes that value, and c loses power before
  it has the new one. No write is lost: for c, the key is deleted.
seed: 2

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms, sync_interval: 300ms }

network: { delay: 20ms..21ms }

timeline:
  - 2s put c k first
  - 3s put c k second
  - 4s snapshot c
  - 5s put a other v
  - 6s delete a other
  - 20s delete a k
  - 20.015s put a w 0
  - 20.040s put a w 1
  - 20.065s put a w 2
  - 20.090s put a w 3
  - 20.110s isolate c
  - 20.115s put a w 4
  - 20.140s put a w 5
  - 20.165s put a w 6
  - 22s put a k third
  - 25s crash c
  - 25s restore c
  - 25s heal
  - 26s restart c
  - 26.2s cut a -> c
  - 26.2s cut b -> c
  - 28s crash c
  - 29s heal
  - 30s restart c

check:
  - get everywhere k is third
