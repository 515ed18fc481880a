about: >
  A history stores values of 64 bytes and more in rows of their own. New placement rules moved these rows to the wrong
  partitions, so the records were corrupt on all nodes.

cluster:
  nodes: a b
  config:
    policies: h/=history:fail

timeline:
  - repeat 4 every 100ms:
      - 2s put a h/{n} xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 3s place =8x2

check:
  - count everywhere h/ is 4
  - get everywhere h/0 is found
