about: >
  c misses a write, and gets the new rules last. b holds no partition and asks c. The answer may be stale, although every
  replica under the new rules had the key when b was first asked. Found by seed 15601048.

cluster:
  nodes: a b c

timeline:
  - 0s   isolate b
  - 3s   put a old red
  - 4s   heal
  - 4s   isolate b on pull
  - 5s   isolate a
  - 6s   put a new blue
  - 7s   place =1x2@site=x
  - 7s   label a site=x
  - 7s   label c site=x
  - 8s   crash a
  - 8s   restart a
  - 8s   crash b
  - 8s   restart b
  - 9s   list b ""
  - 13s  crash c
  - 13s  restart c
  - 14s  heal
  - 14s  isolate a
  - 30s  read b new is absent
  - 35s  heal

check:
  - get everywhere new is blue
