about: >
  A copy took over retired origins without their ranges. c then could not tell b that its sibling was replaced, and gave it a
  new dot.

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms, policies: s/=siblings, stream_credit: 4000 }

timeline:
  - 3s put c s/k first
  - 4s snapshot b
  - 4s snapshot c
  - 5s get a s/k
  - 5.5s put a s/k second saw=last
  - 7s crash b
  - 7s restart b
  - 7.5s put b filler f0
  - 8s crash b
  - 8s restart b
  - 8.5s put b filler f1
  - 9s crash b
  - 9s restart b
  - 9.5s put b filler f2
  - 10s crash b
  - 10s restart b
  - 10.5s put b filler f3
  - 11s crash b
  - 11s restart b
  - 11.5s put b filler f4
  - 18s crash c
  - 18s restore c
  - 18s restart c
  - 25s isolate a
  - 25s crash b
  - 25s restore b
  - 25s restart b
  - 32s heal

check:
  - get everywhere s/k is second
