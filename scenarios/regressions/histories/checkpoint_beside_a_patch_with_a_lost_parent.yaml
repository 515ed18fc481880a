about: >
  A patch joins two heads, and one of them is lost with a's disk. A full write covers the other one. The next write must still count as a
  checkpoint once that head is truncated.

cluster:
  nodes: a b c
  config: { tombstone_grace: 5s, policies: h=history:network-over-local }

timeline:
  - 3s put a h start
  - 5s cut a -> b
  - 5s cut a -> c
  - 5.01s put a h lost offset=0
  - 5.01s put b h kept offset=4
  - 5.1s heal
  - 5.1s crash a on push
  - 5.101s put a h both offset=8
  - 6s wipe a
  - 7s restart a
  - 15s put b h first
  - 19s put b h second
  - 35s wait

check:
  - event b history-truncated is 2
  - get everywhere h is second
