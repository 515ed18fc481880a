about: >
  A deleted history leaves all disks. One node is paused meanwhile, so it still holds the deletes when the others write
  the keys anew. The new writes follow those deletes, and fork nothing.

cluster:
  nodes: a b c
  config:
    tombstone_grace: 1s
    policies: log/=history:fail

timeline:
  - 3s put a log/10..19
  - 3s put a log/20..29
  - 4s delete b log/10..29
  - 4900ms pause b
  - repeat 10 every 300ms:
      - 5s put a log/1{n} anew
      - 5s put c log/2{n} AB offset=0
  - 8s resume b
  - 20s read b log/15 is anew
  - 20s read b log/25 is AB
  - 21s purge a log/
  - 45s export a log/ is 0
  - 45s export b log/ is 0
  - 45s export c log/ is 0

check:
  - count everywhere log/ is 0
