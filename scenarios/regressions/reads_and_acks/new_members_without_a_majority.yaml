about: >
  While c cannot reach a and b, two new nodes copy its data. The three are a majority of five, but none of them has the write
  that a and b acknowledged as a majority of three. The new nodes therefore do not count yet, and the majority read at c
  waits until it reaches a or b.
name: new_members_without_a_majority
seed: 1

cluster:
  nodes: a b c
  later: d e
  config: { sync_interval: 1s }

network: { delay: 1ms..10ms }

timeline:
  - 3s   put a color red ack=3
  - 4s   partition a b | c d e
  - 4.1s put a color blue ack=majority
  - 4.2s join d
  - 4.2s join e
  - 9s   get c color read=majority
  - 9s   get d color read=majority
  - 10s  put c shape round ack=majority
  - 11s  heal

check:
  - replicas agree within 30s
  - get everywhere color is blue
