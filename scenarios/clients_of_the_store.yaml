about: >
  Clients use the store while a node is cut off, loses its power in the middle of atomic steps, and is refilled. A mirror
  moves from node to node, and sleeps through a garbage collection. The listings are larger than a message.

cluster:
  nodes: a b c
  config: { policies: hits=counter, tombstone_grace: 500ms }

timeline:
  - 1s put a k/1..20
  - repeat 5 every 100ms:
      - 1s apply b put big/{n} v size=280000 is done
  - 3s list c big/ is 5
  - 3s watch a k/ is 20
  - 4s isolate c
  - 4s incr c hits 2 is 2
  - 4s incr a hits 3 is 3
  - 4s apply a put k/1 short ttl=1s and delete k/2 is done
  - 4500ms watch a k/ is 19
  - 5s watch c k/ is behind
  - 6s watch b k/ limit=100 is 18
  - 7500ms list a k/ limit=3 reverse is 18
  - 8s heal
  - 10s read c hits is 5
  - 10s export b k/
  - 11s crash a after-persist
  - 11s apply a put pair/1 x and put pair/2 y and add hits 1
  - 12s restart a
  - 12500ms list a pair/ is 2
  - 13s purge b k/1 is 10
  - 14s crash c
  - 14s wipe c
  - 18s restart c
  - repeat 10 every 20ms:
      - 18s read c k/20
      - 18s list c k/
  - 22s import c
  - 24s watch c k/ is 8

check:
  - count everywhere k/ is 8
