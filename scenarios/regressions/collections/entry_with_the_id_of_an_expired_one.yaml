about: >
  A stream with ids from the future expires, and begins anew. A new entry gets the id of an expired one, and takes its row. The checks
  must accept that. Found by seed 8605245.

cluster:
  nodes: a b

timeline:
  - 4s crash b
  - 7s redis a XADD k 3564777629372-0 f v1
  - 7.1s redis a XADD k "*" f v2
  - 7.2s redis a PEXPIRE k 500
  - 8s redis a XADD k 3564777629372-0 f v3
  - 8.1s redis a XADD k "*" f v4
  - 8.2s redis a XLEN k is 2
