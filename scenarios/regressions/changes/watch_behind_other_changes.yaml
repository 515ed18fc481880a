about: >
  A client asks for one change at a time, behind 200 changes outside its prefix. It gets empty pages, and must become current.
seed: 1
cluster: { nodes: a }
timeline:
  - 1s watch a h/ limit=1
  - 2s put a s/1..200
  - 3s put a h/1 last
