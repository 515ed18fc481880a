about: >
  The only member of a set is corrupt, and a command has just moved it to quarantine. The index no longer counts it, so the next
  commands took the key for absent: PEXPIRE answered 0, and INCR hid the set behind a number.

cluster:
  nodes: a b

network: { delay: 40ms }

timeline:
  - 3s     redis a SADD tags red is 1
  - 4s     corrupt a tags%00%01sred
  - 4s     redis a SADD tags red is 0
  - 4.01s  redis a PEXPIRE tags 3600000 is 1
  - 4.03s  redis a INCR tags is WRONGTYPE
  - 4.03s  redis a SCARD tags is 1
  - 4.03s  redis a EXISTS tags is 1

check:
  - redis everywhere SMEMBERS tags is red
