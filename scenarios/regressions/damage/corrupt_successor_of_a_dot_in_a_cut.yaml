about: >
  A node searches for a corrupt record, and still counts an older dot of its GC cut as seen. The checks must accept that. Found by
  seed 8301982.
seed: 8301982

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 200ms
    policies: c/=counter
    stream_credit: 1

network: { delay: 5ms..60ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }

timeline:
  - 3s put a c/k +2
  - 3.03s snapshot a
  - 3.03s snapshot b
  - 3.03s snapshot c
  - 3.03s delete a c/k
  - 5.767s put b c/k +8
  - 8.905s put b c/k +16
  - 9.282s delete a other
  - 14.39s crash b
  - 14.39s restore b
  - 14.39s restart b
  - 14.54s read b c/k
  - 14.54s read b c/k
  - 14.559s isolate a
  - 17.813s crash c
  - 17.813s restore c
  - 17.813s restart c
  - 17.813s get c c/k
  - 18.05s get c c/k read=majority
  - 18.074s crash c
  - 18.074s remove c
  - 18.318s put b c/k +32
  - 18.44s crash b
  - 18.474s put c c/k +64
  - 21.51s corrupt b c/k
  - 21.52s list b ""
  - 23.585s restart b
  - 23.585s restart c
  - 23.585s delete a other
  - 28.249s heal
