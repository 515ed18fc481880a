about: >
  A node passed health checks before it had the writes that it had missed. Alone, it must pass them.

cluster:
  nodes: a b
  config: { stream_credit: 1 }

timeline:
  - 2s put a session in
  - 3s crash b
  - 4s put a k/1..80
  - 5s delete a session
  - 6s restart b
  - 6.2s redis b PING is "(error) LOADING this node is catching up with its peers"
  - 12s redis b PING is PONG
  - 12s read b session is absent
  - 13s crash a
  - 13s crash b
  - 13s restart b
  - 18s redis b PING is PONG
