about: >
  A member is down, so nothing is garbage-collected. The other node restarts 200 times, and after each start a client reads a
  value and writes it again. After 160 starts, the node refused all further writes and deletes of this key.

cluster:
  nodes: a b
  config:
    policies: cart/=siblings

timeline:
  - 1s put a cart/anna start
  - 2s crash b
  - repeat 200 every 1s:
    - 3s crash a
    - 3100ms restart a
    - 3500ms get a cart/anna
    - 3600ms put a cart/anna "{n}" saw=last
  - 204s expect get a cart/anna is 199
  - 205s delete a cart/anna
  - 206s restart b

check:
  - replicas agree within 30s
  - get everywhere cart/anna is absent
