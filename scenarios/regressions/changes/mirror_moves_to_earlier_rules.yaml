about: >
  A mirror moves from a node with a new rule to one that has not restarted yet. That node ignored the cursors of the new
  partitions, and called the mirror current although it was ahead. Found by seed 14722809.

cluster:
  nodes: a b

timeline:
  - 1s put b h/1 old
  - 2s place h/=4x2
  - 3s crash a
  - 3s restart a
  - 5s put a h/1 new
  - 6s watch a ""
  - 7s watch b ""
  - 8s put a other v
