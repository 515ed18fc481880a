about: >
  A client of the changes begins while a record is in quarantine, and passes its place in the log. The operator restores a
  snapshot that has the record. The cursor stayed valid, so the client never got the key.

cluster:
  nodes: a b

timeline:
  - 2s   put a flag on
  - 3s   snapshot a
  - 3s   isolate a
  - 4s   corrupt a flag
  - 4s   read a flag
  - 8s   watch a ""
  - 9s   crash a
  - 9s   restore a
  - 9s   restart a
  - 12s  watch a "" is 1
