about: >
  Twelve near nodes probe their idle links rarely. One is cut off without a sign. The others must still call it down within seconds,
  so no relay may keep a path alive that it has lost itself.

cluster:
  nodes: a b c d e f g h i j k l

sites:
  links:
    - a b c d e f g h i j k l -> a b c d e f g h i j k l rate=100Mbit rtt=2ms

timeline:
  - 15s isolate l
  - 16s put l color red
  - 23s expect member a l is down
  - 23s expect member k l is down
  - 25s heal

check:
  - get everywhere color is red
