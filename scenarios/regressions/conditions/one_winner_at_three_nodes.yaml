about: >
  Clients of three nodes want one lock, and then append to one value. The keeper decides for all of them.

cluster: { nodes: a b c }

timeline:
  - 5s redis c SET lock c NX is OK
  - 5s delay every push a -> b by 300ms
  - 6s redis b SET lock b NX is (nil)
  - 6s apply c put lock c if=absent is refused
  - 8s redis a APPEND log x
  - 8s redis b APPEND log x
  - 8s redis c APPEND log x
  - 10s heal

check:
  - get everywhere lock is c
  - get everywhere log is xxx
