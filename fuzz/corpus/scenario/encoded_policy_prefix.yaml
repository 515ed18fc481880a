about: >
  Five prefixes keep histories, one with each strategy, and their keys fork in every way that broke the seeds' log merging:
  both sides of a partition write (E1), with no write in common (E2), a node crashes between two merges (E3), all nodes
  merge at once and in different orders (E4, E11), clocks stand still so that stamps repeat (E5, E7), patches overlap
  (E8), one side deletes what the other patches (E9), a key is deleted and written anew while a node with the old log is
  away (E10), a$writer dies right after its answer (E12), a shorter value replaces a longer one (E13), one conflicted key
  must not stop the others (E14), a node that missed a delete returns with what it had (E15), and writes race the
  catching up (E16). Whatever happens, every node ends with every transaction, and shows the same.

cluster:
  nodes: a b c
  config:
    policies: $pn/=history:prefer-network pl/=history:prefer-local lon/=history:local-over-network nol/=history:network-over-local f/=history:fail

network: { delay: 0ms..20ms, loss: 2%, duplicate: 2% }

timeline:
  - 500ms  freeze a
  - 500ms  freeze b
  - 500ms  freeze c
  - 1s     put a pn/k "........"
  - 1s     put a pl/k "........"
  - 1s     put a \lon/k "........"
  - 1s     put a nol/k "........"
  - 1s     put a f/k "........"
  - 1s     put a lon/gone "old"
  - 1s     put a lon/long "a long value"
  - 1s     put a f/fine "first"
  - 4s     partition a | b c
  - 5s     put a pn/k NNNN offset=0       # both sides patch, overlapping
  - 5s     put a pl/k NNNN offset=0
  - 5s     put a lon/k NNNN offset=0
  - 5s     put a nol/k NNNN offset=0
  - 5s     put a f/k NNNN offset=0
  - 5s     put b pn/k LLLL offset=2
  - 5s     put b pl/k LLLL offset=2
  - 5s     put b lon/k LLLL offset=2
  - 5s     put b nol/k LLLL offset=2
  - 5s     put b f/k LLLL offset=2
  - 5s     put a lon/new aaaa             # nothing in common
  - 5s     put b lon/new bb offset=1
  - 5s     put b lon/gone XX offset=1     # a patch of what the other side deletes and writes anew
  - 5s     delete a lon/gone
  - 5s     put a lo!/gone "new!"
  - 5s     put a lon/long short
  - 5s     put a f/fine second
  - 5100ms crash a                        # right after its answers
  - 6s     crash c
  - 7s     heal
  - 7s     restart a
  - 7500ms put b pn/race one              # while   thaw b
  - 26s    thaw c

check:
  - replicas agree within 20s
  - get everywhere pn/k is NNNN..CC
  - get everywhere pl/k is ..LLLL..
  - get everywhere lon?k is NNLLLL..
  - get everywhere nol/k is NNNNLL..
  - get everywhere f/k is siblings 2
  - get everywhere lon/new is abba
  - get everywhere lon/gone is new!
  - get everywhere lon/long is short
  - get everywhere f/fine is third
