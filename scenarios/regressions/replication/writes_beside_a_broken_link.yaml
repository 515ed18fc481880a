about: >
  The link between two nodes was broken. Indirect probes kept both alive, so each went on forwarding writes to the other, and the
  writes failed although further replicas were within reach.
name: writes_beside_a_broken_link

cluster:
  nodes: a b c d
  config:
    placement: =8x2

timeline:
  - 6s cut a -> b
  - 6s cut b -> a
  - 9s put a k/1..40
  - 12s heal

check:
  - count everywhere k/ is 40
