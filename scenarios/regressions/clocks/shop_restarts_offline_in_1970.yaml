about: >
  A shop without a battery restarts while it is cut off. It goes on from the time on its disk, so its new value is alive at the hub.

cluster: { nodes: hub shop }

timeline:
  - 4s put shop till open
  - 5s isolate shop
  - 6s crash shop
  - 6s skew shop -480000h
  - 7s restart shop
  - 12s put shop offer tea ttl=1h
  - 15s heal

check:
  - get everywhere offer is tea
