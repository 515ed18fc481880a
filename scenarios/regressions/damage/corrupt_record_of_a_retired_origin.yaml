about: >
  The only copy of a record is corrupt. When its origin was retired, the lost dot counted as seen, the quarantine ended, and
  the key was called absent.
seed: 1

cluster:
  nodes: a
  config: { stream_credit: 1000, tombstone_grace: 1s }    # few origins are kept

timeline:
  - 1s put a k red
  - repeat 10 every 1s:
    - 2s crash a
    - 2s restart a
    - 2500ms put a other/{n} v
  - 20s corrupt a k
  - 20100ms get a k
  - 40s list a k is 1                     # listings name corrupt keys
  - 41s put a k blue
  - 42s read a k is blue
