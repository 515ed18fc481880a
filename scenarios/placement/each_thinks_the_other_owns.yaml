about: >
  Node a hands its replica to b at the moment in which b leaves and hands it to a. Messages overtake each other,
  so each of them believes for a while that the other one owns the partition.

cluster:
  nodes: a
  later: b
  config:
    placement: =1x1
  capacity: { b: 64 }

timeline:
  - 0s set delay 1ms..100ms
  - 3s put a k/1..5
  - 5s join b
  - 6200ms leave b
  - 13s join b
  - 14260ms leave b
  - 21s join b
  - 22320ms leave b
  - 29s join b
  - 30380ms leave b
  - 37s join b
  - 38440ms leave b
  - 45s join b
  - 46500ms leave b
  - 53s join b
  - 54560ms leave b
  - 61s join b
  - 62620ms leave b
  - 69s join b
  - 70680ms leave b
  - 77s join b
  - 78740ms leave b
  - 85s join b
  - 86800ms leave b
  - 93s join b
  - 94860ms leave b
  - 101s join b
  - 102920ms leave b
  - 109s join b
  - 110980ms leave b
  - 117s join b
  - 119040ms leave b
  - 125s join b
  - 127100ms leave b
  - 133s join b
  - 135160ms leave b
  - 141s join b
  - 143220ms leave b
  - 149s join b
  - 151280ms leave b
  - 157s join b
  - 159340ms leave b

check:
  - count everywhere k/ is 5
