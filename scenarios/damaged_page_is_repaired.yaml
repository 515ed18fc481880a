about: >
  Pages of a node are damaged, three times. It repairs its store, never calls a key absent, and brings no deleted key back.

cluster:
  nodes: a b c

timeline:
  - 3s put a color red
  - 3s put b size large size=9000
  - 3s put c gone soon
  - 3s redis a HSET cart socks 2 shoes 1
  - 4s delete a gone
  - 6s damage b
  - 7s restart b
  - 7100ms get b color
  - 12s damage b
  - 13s put a color blue
  - 14s restart b
  - 14100ms get b size
  - 19s damage a
  - 20s restart a
  - 26s redis a HLEN cart is 2
  - 26s redis b HLEN cart is 2

check:
  - get everywhere color is blue
  - get everywhere gone is absent
