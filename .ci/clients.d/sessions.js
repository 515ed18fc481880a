// Commands of ioredis, and a session store of connect-redis for express-session.
const assert = require("node:assert");
const { EventEmitter } = require("node:events");
const Redis = require("ioredis");
const { createClient } = require("redis");

async function main() {
  const client = new Redis(Number(process.argv[2]));
  await client.set("js", "1", "EX", 60);
  assert.equal(await client.get("js"), "1");
  const replies = await client.pipeline().set("p", "1").append("p", "2").get("p").exec();
  assert.deepEqual(replies.map(([, reply]) => reply), ["OK", 2, "12"]);
  await client.quit();

  // It is offered only to `import`, which does not search NODE_PATH.
  const { RedisStore } = await import(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
  const session = createClient({ url: `redis://127.0.0.1:${process.argv[2]}` });
  await session.connect();
  const store = new RedisStore({ client: session, prefix: "sess:" });
  assert(store instanceof EventEmitter);
  const cookie = { originalMaxAge: 60000, expires: new Date(Date.now() + 60000).toISOString() };
  await store.set("one", { cookie, user: "anna" });
  assert.equal((await store.get("one")).user, "anna");
  await store.touch("one", { cookie, user: "anna" });
  assert.deepEqual(await store.ids(), ["one"]);
  assert.equal(await store.length(), 1);
  await store.destroy("one");
  assert.equal(await store.get("one"), undefined);
  await session.quit();
}

main().catch((error) => { console.error(error); process.exit(1); });
