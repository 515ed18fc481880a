about: >
  Three sides write one history, and the two single nodes meet first. The pair is the network, although it is the youngest side.

seed: 1

cluster:
  nodes: a b c d
  config:
    policies: log/=history:prefer-network

timeline:
  - 3s put a log/k old
  - 5s partition a | b | c d
  - 6s put a log/k first
  - 6s put b log/k second
  - 6s put d log/k pair
  - 15s partition a b | c d
  - 25s expect get a log/k is first
  - 26s heal

check:
  - get everywhere log/k is pair
