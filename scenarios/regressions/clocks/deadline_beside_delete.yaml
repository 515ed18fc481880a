about: >
  A change of the deadline wrote the value again, so it undid a delete or a later write on another node. Of
  concurrent deadlines, the longest one counts.

cluster:
  nodes: a b
  config: { sync_interval: 1s, gossip_interval: 500ms }

timeline:
  - 2s  put a cell/login anna ttl=600s
  - 2s  put a cell/role admin ttl=600s
  - 2s  put a cell/lease held ttl=600s
  - 4s  partition a | b
  - 5s  delete a cell/login
  - 5s  put a cell/role guest
  - 5s  expire a cell/lease never
  - 6s  expire b cell/login 600s
  - 6s  expire b cell/role 5s
  - 6s  expire b cell/lease 5s
  - 7s  heal
  - 20s expect get b cell/lease is held

check:
  - replicas agree within 20s
  - get everywhere cell/login is absent
  - get everywhere cell/role is guest
