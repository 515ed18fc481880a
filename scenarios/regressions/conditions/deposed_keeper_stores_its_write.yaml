about: >
  The keeper, whose clock is ahead, has reserved a timestamp at b, and is cut off before its write leaves. The others must confirm
  a later timestamp, or that write would replace theirs after the partition.

cluster: { nodes: a b c, config: { majority_prefixes: [locks/] } }
clocks: { compared: false }

timeline:
  - 5s redis a SET locks/warm up NX is OK
  - 5s skew a +50s
  - 6s delay every reserve a -> c by 60s
  - 6s delay every read-reply b -> a by 200ms
  - 6s redis a SET locks/x ann NX
  - 6.1s cut a -> b
  - 6.1s cut a -> c
  - 6.5s partition a | b c
  - 14s redis c SET locks/x cid NX is OK
  - 20s heal

check:
  - get everywhere locks/x is cid
