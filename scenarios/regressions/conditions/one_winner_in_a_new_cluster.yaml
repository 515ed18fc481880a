about: >
  The nodes have just met, and their cluster is still at level 10. All of them know keepers, so a condition has one winner.

cluster: { nodes: a b c }

timeline:
  - 700ms redis a APPEND log x
  - 700ms redis b APPEND log x
  - 700ms redis c APPEND log x
  - 5s wait

check:
  - get everywhere log is xxx
