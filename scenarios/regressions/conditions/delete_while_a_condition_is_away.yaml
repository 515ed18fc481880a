about: >
  SET XX has left b for the keeper when another client of b deletes the key. That delete waits, or the value would return.

cluster: { nodes: a b }

timeline:
  - 4s put b session old
  - 5s delay every call b -> a by 200ms
  - 5s redis b SET session new XX is OK
  - 5.1s redis b DEL session is 1
  - 8s heal

check:
  - get everywhere session is absent
