// The cache Keyv, and the rate limiter of rate-limiter-flexible.
const assert = require("node:assert");
const Redis = require("ioredis");
const { createKeyv } = require("@keyv/redis");
const { RateLimiterRedis } = require("rate-limiter-flexible");

async function main() {
  const cache = createKeyv(`redis://127.0.0.1:${process.argv[2]}/4`, { namespace: "pages", throwOnErrors: true });
  await cache.setMany([{ key: "https://example.org/", value: { size: 7 }, ttl: 60000 }, { key: "b", value: 2 }]);
  assert.deepEqual(await cache.getMany(["https://example.org/", "b", "c"]), [{ size: 7 }, 2, undefined]);
  assert.deepEqual(await cache.hasMany(["b", "c"]), [true, false]);
  await cache.clear();
  assert.equal(await cache.get("b"), undefined);
  await cache.disconnect();

  const client = new Redis(Number(process.argv[2]));
  const limiter = new RateLimiterRedis({ storeClient: client, points: 20, duration: 600 });
  const results = await Promise.allSettled(Array.from({ length: 50 }, () => limiter.consume("anna")));
  assert.equal(results.filter(({ status }) => status === "fulfilled").length, 20);
  assert.equal((await limiter.get("anna")).consumedPoints, 50);
  client.disconnect();
}

main().catch((error) => { console.error(error); process.exit(1); });
