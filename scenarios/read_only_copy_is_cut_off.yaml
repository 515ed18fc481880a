about: >
  An empty read-only node loses its only peer in the middle of its copy. It must not call the other keys absent.

cluster:
  nodes: a b
  config: { stream_credit: 1 }

timeline:
  - 2s put a k/1..80
  - 4s mode b read-only
  - 4s crash b
  - 4s wipe b
  - 4s restart b
  - 4.2s crash a
  - 20s read b k/80 is unavailable
  - 21s restart a

check:
  - replicas agree within 30s
  - get everywhere k/80 is found
