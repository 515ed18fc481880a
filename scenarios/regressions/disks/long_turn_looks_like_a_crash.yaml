about: >
  A node was silent during long commands, and its peers suspected it.
seed: 6

cluster:
  nodes: a b c
  config: { turn_rows: 128 }

timeline:
  - 10s redis a RPUSH big x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x
  - 10.5s redis a RPUSH big x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x
  - 11s redis a RPUSH big x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x
  - 11.5s redis c RPUSH big x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x
  - 12s redis b RPUSH big x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x
  - 14.5s redis a APPEND v5 1 and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and APPEND v5 2 and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and APPEND v5 3 and GET v5 is 123
  - 16.16s put a other/v10 v10
