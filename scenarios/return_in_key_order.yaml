about: >
  A member has missed the overwrites of most keys, and fetches them in key order. The link breaks meanwhile.
  Its worker then finds no item without its job, although the key of the queue comes first.
cluster:
  nodes: a b
  config: { stream_credit: 400, sync_interval: 1h }
network: { delay: 20ms..21ms }
timeline:
  - 2s put a k/1..150
  - 8s stop b
  - 12s put a k/1..150
  - 13s redis a MULTI and HSET work f v and RPUSH jobs work and EXEC
  - 14s delete a k/10
  - 20s restart b
  - 21s isolate b
  - 40s redis b LPOP jobs and EXISTS <item>
  - 41s heal
check:
  - count everywhere k/ is 149
  - get everywhere k/99 is k/99@12s@a
