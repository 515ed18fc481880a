about: >
  A snapshot has a history with a corrupt old edit. The restored node rightly serves the recent ones, and the checks must know
  them. Found by seed 8517103.
seed: 8517103

cluster:
  nodes: [a, b]
  config:
    policies: doc=history:prefer-local

timeline:
  - 3s crash b
  - 4s put a doc save
  - 4.1s put a doc save
  - 4.2s put a doc save
  - 4.3s put a doc save
  - 4.4s put a doc save
  - 4.5s put a doc save
  - 4.6s put a doc save
  - 4.7s put a doc save
  - 4.8s put a doc save
  - 4.9s put a doc save
  - 4.97s heal
  - 4.97s restart b
  - 5s put a doc save
  - 5.1s put a doc save
  - 5.2s put a doc save
  - 5.3s put a doc save
  - 5.4s put a doc save
  - 5.5s put a doc save
  - 6s corrupt a doc
  - 6.1s put a doc later
  - 6.2s get a doc
  - 7.2897s snapshot a
  - 7.862s crash a
  - 7.862s restore a
  - 7.862s restart a
  - 7.877s get a doc read=majority
  - 7.95s list a "" limit=1 reverse
  - 8.003s get a doc
  - 10.266s mode b read-only
  - 12.266s mode b normal
