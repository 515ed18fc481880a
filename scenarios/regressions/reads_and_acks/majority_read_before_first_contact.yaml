about: >
  Node d starts while it can reach nobody. It knew no other member, took itself for the whole cluster, and answered a majority
  read alone: with no value. Now the read waits until d has reached the others.
name: majority_read_before_first_contact
seed: 1

cluster:
  nodes: a b c
  later: d

network: { delay: 1ms..10ms }

timeline:
  - 3s put a color red ack=majority
  - 4s isolate d
  - 5s join d
  - 6s get d color read=majority
  - 8s heal

check:
  - replicas agree within 30s
  - get everywhere color is red
