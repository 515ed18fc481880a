about: >
  Node a has only copied red, so it abstains, and blue wins. It then catches up 18 times while the poll of b still waits for it.
  It must abstain again, or red ties and wins by its older author. From seed 20270105005 of random-storm.

cluster:
  nodes: a b c d

clocks: { granularity: 100ms }

timeline:
  - 2s    crash a
  - 2s    partition b | c d
  - 3.01s put b color red
  - 3.01s put c color blue
  - 3.2s  heal
  - 3.2s  cut a -> b
  - 3.2s  cut b -> a
  - 5.5s  restart a
  - 6.0s crash a
  - 6.1s put c other/1..2
  - 6.2s restart a
  - 6.4s crash a
  - 6.5s put c other/1..2
  - 6.6s restart a
  - 6.8s crash a
  - 6.9s put c other/1..2
  - 7.0s restart a
  - 7.2s crash a
  - 7.3s put c other/1..2
  - 7.4s restart a
  - 7.6s crash a
  - 7.7s put c other/1..2
  - 7.8s restart a
  - 8.0s crash a
  - 8.1s put c other/1..2
  - 8.2s restart a
  - 8.4s crash a
  - 8.5s put c other/1..2
  - 8.6s restart a
  - 8.8s crash a
  - 8.9s put c other/1..2
  - 9.0s restart a
  - 9.2s crash a
  - 9.3s put c other/1..2
  - 9.4s restart a
  - 9.6s crash a
  - 9.7s put c other/1..2
  - 9.8s restart a
  - 10.0s crash a
  - 10.1s put c other/1..2
  - 10.2s restart a
  - 10.4s crash a
  - 10.5s put c other/1..2
  - 10.6s restart a
  - 10.8s crash a
  - 10.9s put c other/1..2
  - 11.0s restart a
  - 11.2s crash a
  - 11.3s put c other/1..2
  - 11.4s restart a
  - 11.6s crash a
  - 11.7s put c other/1..2
  - 11.8s restart a
  - 12.0s crash a
  - 12.1s put c other/1..2
  - 12.2s restart a
  - 12.4s crash a
  - 12.5s put c other/1..2
  - 12.6s restart a
  - 12.8s crash a
  - 12.9s put c other/1..2
  - 13.0s restart a
  - 13.1s heal

check:
  - get everywhere color is blue
