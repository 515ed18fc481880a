"""Commands of redis-py, with RESP2 and RESP3."""

import sys

import redis

for protocol in (2, 3):
    client = redis.Redis(port=int(sys.argv[1]), protocol=protocol, decode_responses=True)
    client.delete("a", "b", "c")
    assert client.set("a", "1") and client.get("a") == "1"
    assert client.set("a", "2", nx=True) is None and client.set("a", "2", xx=True, get=True) == "1"
    assert client.setex("b", 100, "x") and 90 < client.ttl("b") <= 100
    assert client.mset({"c": "3", "d": "4"}) and client.mget("a", "c", "none") == ["2", "3", None]
    assert client.append("c", "33") == 3 and client.strlen("c") == 3 and client.getdel("c") == "333"
    assert client.exists("a", "b", "c") == 2 and client.type("a") == "string"
    assert client.persist("b") and client.ttl("b") == -1 and client.expire("b", 50)
    for number in range(50):
        client.set(f"scan:{number}", number)
    assert len(set(client.scan_iter("scan:*", count=7))) == 50 and len(client.keys("scan:1?")) == 10
    client.delete("count/hits")
    pipeline = client.pipeline(transaction=False)
    for _ in range(100):
        pipeline.incr("count/hits")
    assert pipeline.execute() == list(range(1, 101)) and client.decrby("count/hits", 40) == 60
    assert client.pipeline().set("t", 1).incr("t").expire("t", 9).execute() == [True, 2, True]
    with client.lock("lock", timeout=9):
        assert not client.lock("lock").acquire(blocking=False)
    assert not client.exists("lock") and client.command()["mset"]["step_count"] == 2
    assert client.info()["redis_mode"] == "standalone" and client.dbsize() > 50 and client.time()[0] > 0
    assert client.lpush("list", 1) == 1 and client.brpop("list", 1) and client.brpop("list", 0.01) is None
    client.zadd("scores", {"a": 1.5})
    assert client.zpopmin("scores", 1)[0][1] == 1.5
    try:
        client.xgroup_create("stream", "group", mkstream=True)
        sys.exit("consumer groups are not supported")
    except redis.ResponseError as error:
        assert "no consumer groups" in str(error)

    listener = client.pubsub(ignore_subscribe_messages=True)
    listener.subscribe("news")
    listener.psubscribe("__keyspace@0__:app/*")
    while listener.get_message(timeout=1):
        pass
    client.publish("news", "hello")
    client.set("app/a", "1")
    client.delete("app/a")
    received = []
    while not received or received[-1]["data"] != "del":
        message = listener.get_message(timeout=10)
        received += [message] if message else []
    assert received[0]["channel"] == "news" and received[0]["data"] == "hello", received
    assert received[-1]["channel"] == "__keyspace@0__:app/a" and received[-1]["pattern"], received
    listener.close()
