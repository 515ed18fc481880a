about: >
  One slow turn carries out a put, a watch and a delete, in this order. The watch rightly shows the value. MIRROR saw no row before
  the call and none after it, because the delete is collected at once.

cluster:
  nodes: a
  config: { tombstone_grace: 200ms, placement: [=1x1] }

disks: { persist: 400ms }

timeline:
  - 20ms   put a flag on
  - 820ms  watch a ""
  - 1s     delete a flag
  - 5s     watch a "" is 0
