about: >
  An old copy of the only holder's disk started under another name while the holder was down. It removed the holder as its old name,
  and served the old value in its place.

cluster:
  nodes: a b
  later: c
  labels: { b: data=yes, c: data=yes }
  config: { placement: [k/=1x1@data=yes] }

timeline:
  - 10s put a k/1 old expect 200
  - 12s crash b
  - 13s clone b c
  - 14s restart b
  - 20s put a k/1 new expect 200
  - 22s crash b
  - 25s join c
  - 50s read a k/1 is unavailable
  - 50s expect member a b is down
  - 55s restart b

check:
  - get everywhere k/1 is new
