about: >
  A shop has edited a history before it ever met its hub. When it joins, another shop is about to truncate the edits below the hub's
  checkpoint. That was safe only for the earlier members. All three must end with the same edits, long before the next periodic sync session.

cluster: { nodes: a b d, config: { tombstone_grace: 4s, policies: log/=history:fail } }
sites: { links: [b d -> a rate=128kbit rtt=400ms] }

timeline:
  - 0s crash a
  - 75s restart a
  - 76s put a log/k v1
  - 79s put a log/k v2
  - 79s put d log/k v3 offset=1
