about: >
  Node c works on behind a partition, under three policies, and is forgotten. The others delete keys that share GC
  watermarks with its writes, and one of its own keys. They collect the tombstones, and hand over to a new node. When c
  returns, that node's evidence hides the one write, and all others stay.
  Hazards: D17.

cluster:
  nodes: a b c
  later: d
  config:
    forget_after: 5s
    sync_interval: 1s
    gossip_interval: 500ms
    tombstone_grace: 1s
    policies: tags/=siblings counts/=counter

network: { delay: 1ms..10ms }

timeline:
  - 3s  isolate c
  - 4s  put c color blue
  - 4s  put c tags/color blue
  - 4s  put c counts/visits +5
  - 4s  put c cart full
  - 6s  delete a t/4                # has the watermark of `color`
  - 6s  delete a t/26               # has the watermark of `tags/color`
  - 6s  put a t/460 any ttl=1s      # has the watermark of `counts/visits`
  - 6s  delete a cart
  - 20s join d
  - 20s isolate c
  - 26s leave a
  - 29s leave b
  - 35s heal

check:
  - get everywhere color is blue
  - get everywhere tags/color is blue
  - get everywhere counts/visits is 5
  - get everywhere cart is absent
