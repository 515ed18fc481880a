about: >
  Node b has new placement rules long before a. Each side writes one key, and deletes another with the same GC
  watermark as the other side's. Without evidence, a side that collected alone would orphan that write.
  Hazards: D20.

cluster:
  nodes: a b
  config: { old_deletes: true, placement: =1, tombstone_grace: 1s, policies: tags/=siblings }

timeline:
  - 4s  put a k/1..4
  - 6s  place =2
  - 6s  crash b
  - 6s  restart b
  - 12s put a color red
  - 12s put b tags/color blue
  - 13s delete b t/4                # has the watermark of `color`
  - 13s delete a t/26               # has the watermark of `tags/color`
  - 30s crash a
  - 30s restart a

check:
  - get everywhere color is red
  - get everywhere tags/color is blue
