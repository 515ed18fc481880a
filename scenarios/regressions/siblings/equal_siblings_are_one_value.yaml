about: >
  Three separated nodes write the same value, one of them with a deadline. All read it as one value, also after that deadline.
  The context of such a read replaces all three.

seed: 1

cluster:
  nodes: a b c
  config: { policies: cart/=siblings }

timeline:
  - 3s partition a | b | c
  - 4s put a cart/ann socks
  - 5s put b cart/ann socks
  - 6s put c cart/ann socks ttl=15s
  - 7s heal
  - 15s get everywhere cart/ann is socks
  - 15s redis a GET cart/ann is socks
  - 15s read b cart/ann is socks
  - 22s apply b check cart/ann if=read is done
  - 23s get c cart/ann
  - 24s put c cart/ann shoes saw=last

check:
  - get everywhere cart/ann is shoes
