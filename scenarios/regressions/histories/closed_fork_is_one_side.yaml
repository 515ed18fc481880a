about: >
  Two nodes of the larger side write while they are apart, and a patch joins their branches. Neither of these is the local branch
  when the third node returns.

cluster: { nodes: a b c d, config: { policies: doc=history:prefer-local } }

timeline:
  - 3s put a doc ---- ack=4
  - 4s partition a | b d | c
  - 5s put a doc aaaa
  - 5s put b doc bbbb
  - 5s put c doc cccc
  - 12s partition a | b c d
  - 18s put b doc X offset=0
  - 20s heal

check:
  - get everywhere doc is aaaa
