about: >
  A shop has truncated a history when a new member forks it from before the checkpoint. The hub restarts during the sync session that
  would bring the old edit back. The shop must ask again at once, and not wait for the next periodic session.
seed: 5

cluster: { nodes: a b c d, config: { tombstone_grace: 4s, policies: log/=history:fail } }
sites: { links: [b c d -> a rate=128kbit rtt=400ms] }

timeline:
  - 0s crash a
  - 75s restart a
  - 80.2s put a log/k v1
  - 84.8s put d log/k v2 offset=1
  - 86.34s put c log/k v3
  - 98.44s crash a
