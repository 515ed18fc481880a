about: >
  Five prefixes keep histories, one with each merge strategy. Their keys fork in every way that broke the
  history merge of Elliptics: both sides of a partition write or patch a key, one side deletes it, timestamps
  repeat, patches overlap, nodes crash between two merges, and a stale node returns. Every node ends with
  every transaction and shows the same value. Hazards: E1, E2, E3, E4, E7, E8, E10, E11, E12, E13, E14, E15,
  E16.

cluster:
  nodes: a b c
  config:
    policies: pn/=history:prefer-network pl/=history:prefer-local lon/=history:local-over-network nol/=history:network-over-local f/=history:fail

network: { delay: 1ms..20ms, loss: 2%, duplicate: 2% }

clocks: { compared: false }

timeline:
  - 500ms  freeze a
  - 500ms  freeze b
  - 500ms  freeze c
  - 1s     put a pn/k "........"
  - 1s     put a pl/k "........"
  - 1s     put a lon/k "........"
  - 1s     put a nol/k "........"
  - 1s     put a f/k "........"
  - 1s     put a lon/gone "old"
  - 1s     put a lon/long "a long value"
  - 1s     put a f/fine "first"
  - 4s     partition a | b c
  - 5s     put b pn/k NNNN offset=0       # overlapping patches on both sides
  - 5s     put b pl/k NNNN offset=0
  - 5s     put b lon/k NNNN offset=0
  - 5s     put b nol/k NNNN offset=0
  - 5s     put b f/k NNNN offset=0
  - 5s     put a pn/k LLLL offset=2
  - 5s     put a pl/k LLLL offset=2
  - 5s     put a lon/k LLLL offset=2
  - 5s     put a nol/k LLLL offset=2
  - 5s     put a f/k LLLL offset=2
  - 5s     put b lon/new aaaa             # no common ancestor
  - 5s     put a lon/new bb offset=1
  - 5s     put a lon/gone XX offset=1     # patches a key that the other side deletes and creates again
  - 5s     delete b lon/gone
  - 5s     put b lon/gone "new!"
  - 5s     put a lon/long short
  - 5s     put a f/fine second
  - 5100ms crash a                        # right after its responses
  - 6s     crash c
  - 7s     heal
  - 7s     restart a
  - 7500ms put b pn/race one              # during the catch-up of a
  - 7600ms put a pn/race two
  - 8s     restart c
  - 8100ms crash b
  - 9s     restart b
  - 20s    put a f/fine third
  - 20s    put c f/k no expect 409
  - 20s    put c f/k no offset=1 expect 409
  - 25s    put c pn/k CC offset=6         # closes the fork of this key
  - 26s    thaw a
  - 26s    thaw b
  - 26s    thaw c

check:
  - replicas agree within 20s
  - get everywhere pn/k is NNNN..CC
  - get everywhere pl/k is ..LLLL..
  - get everywhere lon/k is NNLLLL..
  - get everywhere nol/k is NNNNLL..
  - get everywhere f/k is siblings 2
  - get everywhere lon/new is abba
  - get everywhere lon/gone is new!
  - get everywhere lon/long is short
  - get everywhere f/fine is third
