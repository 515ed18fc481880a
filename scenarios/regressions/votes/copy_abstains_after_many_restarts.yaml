about: >
  A member copies the leader of an open poll, and then catches up twenty more times. The row itself tells that the rivals had met,
  so it still has no vote, and the two blue members win.

cluster: { nodes: a b c d }
clocks: { granularity: 100ms }

timeline:
  - 3s crash d
  - 4s partition a | b c
  - 8s put a color red
  - 8s put b color blue
  - 9s crash c
  - 11s heal
  - 15s crash b
  - 16s restart d
  - repeat 20 every 1s:
      - 18s crash d
      - 18100ms put a filler/{n}/1..2
      - 18300ms restart d
  - 40s restart b
  - 45s restart c

check:
  - get everywhere color is blue
