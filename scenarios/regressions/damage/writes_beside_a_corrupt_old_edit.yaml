about: >
  An old edit of a history becomes corrupt. The node does not read it, and its later saves are stored and served.
seed: 1

cluster:
  nodes: a b
  config: { policies: doc=history:prefer-local }

timeline:
  - 3s crash b
  - repeat 16 every 100ms:
    - 4s put a doc save
  - 6s corrupt a doc
  - 6.1s put a doc later
  - 6.2s get a doc
  - 7s restart b
