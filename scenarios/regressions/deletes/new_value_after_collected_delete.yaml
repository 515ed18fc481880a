about: >
  Node c is cut off, deletes three keys of different policies and writes them again. It dies and is removed. The others
  delete keys that share a GC watermark with these three, and collect the tombstones. When c returns, its new values
  are older than these watermarks. But the others still hold the values from before c's deletes, so they have collected
  no later delete. The new values stay, even if those deletes have left no evidence.
name: new_value_after_collected_delete
seed: 1

cluster:
  nodes: a b c
  config:
    old_deletes: true
    sync_interval: 1s
    gossip_interval: 500ms
    tombstone_grace: 1s
    policies: tags/=siblings counts/=counter

network: { delay: 1ms..10ms }

timeline:
  - 1s  put a color old
  - 1s  put a tags/color old
  - 1s  put a counts/visits 1
  - 1s  put a t/4 any               # has the watermark of `color`
  - 1s  put a t/26 any              # has the watermark of `tags/color`
  - 1s  put a t/460 any             # has the watermark of `counts/visits`
  - 3s  isolate c
  - 4s  delete c color
  - 4s  delete c tags/color
  - 4s  delete c counts/visits
  - 4200ms put c color new
  - 4200ms put c tags/color new
  - 4200ms put c counts/visits 5
  - 5s  crash c
  - 6s  remove c
  - 7s  delete a t/4
  - 7s  delete a t/26
  - 7s  delete a t/460
  - 15s heal
  - 15s restart c

check:
  - replicas agree within 20s
  - get everywhere color is new
  - get everywhere tags/color is new
  - get everywhere counts/visits is 5
  - count everywhere t/ is 0
