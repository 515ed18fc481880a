about: >
  Node c has heard no peer since its start when its clock leaps by a day. Its write replaced a sibling that had expired only by that
  clock, on all nodes. Found by seed 8518169.

cluster:
  nodes: a b c
  config: { policies: cart/=siblings }
clocks: { compared: false }

timeline:
  - 3s   put a cart/ann socks ttl=18000s
  - 3.4s crash c
  - 3.7s isolate c
  - 3.7s restart c
  - 5s   skew c +86400s
  - 7s   put c cart/ann shoes
  - 8s   heal
  - 15s  get a cart/ann
  - 17s  skew c +0s
