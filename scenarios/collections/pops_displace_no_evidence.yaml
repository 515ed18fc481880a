about: >
  A removed member returns with a string. Meanwhile, a list in the same group of keys has lost more items than a group keeps
  evidence of. The evidence of strings stays complete.

cluster:
  nodes: a b
  config: { tombstone_grace: 500ms }

timeline:
  - 2s put a color red
  - 3s isolate b
  - 7s put b k offline
  - 8s crash b
  - 9s remove b
  - repeat 20 every 100ms:
      - 10s redis a RPUSH k a b c d e f g h i j k l m n o p q r s t
      - 10050ms redis a LPOP k 20
  - 22s heal
  - 22s restart b

check:
  - get everywhere k is offline
