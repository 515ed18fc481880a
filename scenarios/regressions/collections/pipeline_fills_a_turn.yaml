about: >
  A turn had no budget of rows, so probes waited for a whole pipeline of long commands.
seed: 0

cluster:
  nodes: a
  config: { turn_rows: 256 }

timeline:
  - 0s redis a RPUSH big x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x
  - 0s redis a APPEND v10 1 and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and APPEND v10 2 and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and LINSERT big BEFORE "absent" y and APPEND v10 3 and GET v10 is 123
