about: >
  Two nodes start together, and shake hands with each other before the third one's handshake arrives. That the first peer has nothing new
  does not end the wait for the others.

seed: 1

cluster: { nodes: a b c }
network: { delay: 1ms..2ms }

timeline:
  - 3s put a first v
  - 4s crash b
  - 4s crash c
  - 5s put a owner ann
  - 9s delay every handshake a -> c by 300ms
  - 9s delay every handshake a -> b by 300ms
  - 10s restart b
  - 10s restart c
  - 10100ms read c owner is ann
  - 15s wait
