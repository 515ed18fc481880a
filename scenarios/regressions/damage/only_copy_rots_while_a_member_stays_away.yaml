about: >
  The only copy of a write rots at b, and c has left unheard, so b never gets all answers to its search. It vouched for
  nothing meanwhile: a never counted the overwritten value of k as seen, and pulled for ever. From seed 19200226 of random-dense.

cluster:
  nodes: [a, b, c]

timeline:
  - 2s put a first 1
  - 3s isolate c
  - 3.1s leave c
  - 16s isolate b
  - 17s put b k old
  - 17.1s put b k new
  - 17.2s put b only 1
  - 18s corrupt b only
  - 24s heal
