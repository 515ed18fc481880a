about: >
  The network repeats forwarded atomic steps, and delays their reply. The second copy must not run: it would fail
  its own condition, and tell the client that nothing was written.
seed: 5

cluster: { nodes: a b }

timeline:
  - 0s place =2x3
  - 600ms delay 4th gossip b -> a by 1s
  - 600ms delay 1st pull b -> a by 100ms
  - 600ms delay 1st step-end b -> a by 150ms
  - 600ms delay 1st member-table b -> a by 1s
  - 600ms delay 3rd gossip b -> a by 1s
  - 600ms delay 3rd pong b -> a by 1s
  - 600ms delay 2nd pong b -> a by 1s
  - 600ms delay 1st forwarded-reply a -> b by 1s
  - 600ms duplicate 1st forwarded-request b -> a after 1s
  - 600ms apply b put t/9 call9 and put u/2 call8 if=absent
  - 900ms wait
