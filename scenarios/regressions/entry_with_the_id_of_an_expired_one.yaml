about: >
  A stream with ids from the future expires, and begins anew. A new entry gets the id of an expired one, and takes its row. The checks
  must accept that. Found by seed 8605245.

cluster:
  nodes: a b

timeline:
  - 1s crash b
  - 4s redis a XADD k 3564777629372-0 f v1
  - 4.1s redis a XADD k "*" f v2
  - 4.2s redis a PEXPIRE k 500
  - 5s redis a XADD k 3564777629372-0 f v3
  - 5.1s redis a XADD k "*" f v4
  - 5.2s redis a XLEN k is 2
