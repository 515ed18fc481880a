about: >
  b misses the renewal of a session, sees it expire, and collects it. Its DEL must still end the session.
seed: 1

cluster:
  nodes: a b
  config: { tombstone_grace: 200ms }

timeline:
  - 3s   put a session ann ttl=3s
  - 5s   isolate b
  - 5s   expire a session 24h
  - 8s   expect event b garbage-collected is found
  - 8s   redis b DEL session is 0
  - 9s   heal

check:
  - get everywhere session is absent
