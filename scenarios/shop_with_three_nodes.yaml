about: >
  The three nodes of a shop share its line, and say so with one zone. The catalogue crosses that line once, as the check THRIFT
  demands. Another node takes over the line when the first one fails.

cluster:
  nodes: hub north1 north2 north3

sites:
  links:
    - north1 north2 north3 <-> north1 north2 north3
    - north1 north2 north3 -> hub rate=2000kbit rtt=400ms

timeline:
  - 0s label north1 zone=north
  - 0s label north2 zone=north
  - 0s label north3 zone=north
  - 60s put hub catalogue/1..60 size=60000
  - 110s expect count north3 catalogue/ is 60
  - 111s put north3 sale/1 tea ack=4 expect 200
  - 115s get hub sale/1 is tea
  - 120s crash north1
  - 150s put hub price/tea 3
  - 150s put north3 sale/2 rice
  - 153s get north3 price/tea is 3
  - 153s get hub sale/2 is rice

check:
  - count everywhere sale/ is 2
