about: >
  Two new nodes of a shop run for minutes, and restart, before their hub starts. Only one of them can dial the hub. All three
  become one cluster.

cluster:
  nodes: hub office till

sites:
  links:
    - office -> hub
    - till -> office

timeline:
  - 0s crash hub
  - 20s put till order/1 tea ack=2 expect 200
  - 130s stop office
  - 135s restart office
  - 200s restart hub
  - 260s put hub menu soup ack=3 expect 200

check:
  - get everywhere order/1 is tea
