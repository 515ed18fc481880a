about: >
  Two clusters merged while the only holder of a partition in one of them was down. The replica of the other cluster counted as
  complete, so a key that had just been unavailable was called absent.

cluster:
  nodes: a b e
  labels: { b: data=yes, e: data=yes }
  config: { placement: [k/=1x2@data=yes] }

timeline:
  - 0s configure a seed_nodes a,e
  - 0s configure b seed_nodes a
  - 0s configure e seed_nodes e
  - 0s partition a b | e      # before the first start
  - 40s put a k/1 one expect 200
  - 40s put e k/2 two expect 200
  - 42s crash b
  - 55s read a k/1 is unavailable
  - 60s heal
  - 100s get a k/2 is two
  - 100s read a k/1 is unavailable
  - 110s restart b

check:
  - get everywhere k/1 is one
  - get everywhere k/2 is two
