about: >
  Node a takes a partition over from b, loses its disk, and founds the partition anew. Late messages of b's former replica put it out of
  the quorum twice. The second time it was still copying, so nothing made it found the partition again, and nobody served that.

cluster:
  nodes: a b

timeline:
  - 0s place =1x1@zone=1
  - 0s label b zone=1
  - 5s put b k v
  - 6s drop every pull a -> b
  - 6s label a zone=1
  - 6s label b zone=2
  - 6s crash a
  - 6s crash b
  - 6s restart a
  - 6s restart b
  - 8s crash a
  - 8s restart a
  - 8.5s duplicate 1st..4th ping b -> a after 32s
  - 10s crash a
  - 10s restart a
  - 11s heal
  - 15.7s duplicate every member-table b -> a after 25.6s
  - 16.5s heal
  - 20s crash a
  - 20s wipe a
  - 20s restart a
  - 50s wait

check:
  - get everywhere k is absent
