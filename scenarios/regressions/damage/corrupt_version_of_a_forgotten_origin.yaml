about: >
  The ranges of a retired origin are pruned, and then one of its records becomes corrupt. Its dot must not count as seen before
  the repair, or the node calls the key absent.
seed: 1

cluster:
  nodes: a b
  config: { tombstone_grace: 200ms, stream_credit: 1 }

timeline:
  - 1s put a k red
  - repeat 90 every 700ms:
    - 2s crash a
    - 2s restart a
    - 2500ms put a other v{n}
  - 79s isolate b
  - 80s corrupt b k
  - 80.001s get b k
  - 85s watch b k
  - 85s get b k
  - 86s heal
  - 100s watch b k
  - 101s wait
