about: >
  A document is saved many times while a member is away, so its old edits lie on the shelf. The member returns with a patch of the
  first value. The merge takes the old edits out again, and the patch applies to that value.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-local } }

timeline:
  - 3s put a doc ---- ack=3
  - 4s isolate c
  - 5s put c doc X offset=1
  - repeat 30 every 100ms:
      - 6s put a doc save{n}
  - 10s crash b
  - 11s restart b
  - 12s heal

check:
  - get everywhere doc is -X--
