about: >
  An item names the partition of its job, and new rules then replace that partition. The item must not wait for it,
  although a member is down.

cluster: { nodes: a b, config: { placement: [mail=1x2] } }

timeline:
  - 8s redis b MULTI and SET mail7 text and RPUSH outbox mail7 and EXEC
  - 10s place mail=2x2
  - 11s crash a
  - 11s crash b
  - 12s restart a
  - 12s restart b
  - 40s crash b
  - 50s redis a LPOP outbox and GET <item> is text
  - 55s restart b
