// Two nodes behind ioredis. Both take writes while they cannot reach each other.
const assert = require("node:assert");
const Redis = require("ioredis");
const { RateLimiterRedis } = require("rate-limiter-flexible");

const [ports, phase] = [process.argv.slice(2, 4).map(Number), process.argv[4]];

async function eventually(read, expected) {
  for (const end = Date.now() + 60000; Date.now() < end; await new Promise((done) => setTimeout(done, 50))) {
    const found = await read();
    if (JSON.stringify(found) === JSON.stringify(expected)) return;
    if (Date.now() > end - 100) assert.deepEqual(found, expected);
  }
}

async function main() {
  const nodes = ports.map((port) => new Redis(port));
  const everywhere = (key) => Promise.all(nodes.map((node) => node.get(key)));
  const limiters = nodes.map((storeClient) => new RateLimiterRedis({ storeClient, points: 10, duration: 3600 }));
  if (phase === "before") {
    await nodes[0].set("session", "anna", "EX", 3600);
    await nodes[0].incrby("count/visits", 100);
    await eventually(() => everywhere("count/visits"), ["100", "100"]);
  } else if (phase === "during") {
    for (let n = 0; n < 500; n++) {
      await Promise.all([nodes[0].incr("count/visits"), nodes[1].incrby("count/visits", 2)]);
      await Promise.all([nodes[0].set(`left/${n}`, n), nodes[1].set(`right/${n}`, n)]);
    }
    assert.deepEqual(await everywhere("count/visits"), ["600", "1100"]);
    assert.deepEqual(await everywhere("left/1"), ["1", null]);
    // Each side allows 6 of 10 requests. One side logs out, and the other one then renews the session.
    for (let n = 0; n < 6; n++) await Promise.all(limiters.map((limiter) => limiter.consume("pair")));
    assert.deepEqual([await nodes[0].del("session"), await nodes[1].expire("session", 7200)], [1, 1]);
  } else {
    await eventually(() => everywhere("count/visits"), ["1600", "1600"]);
    await eventually(() => everywhere("session"), [null, null]);
    await eventually(() => Promise.all(limiters.map(async (limiter) => (await limiter.get("pair")).consumedPoints)), [12, 12]);
    await assert.rejects(limiters[0].consume("pair"), { remainingPoints: 0 });
    await eventually(async () => (await Promise.all(nodes.map((node) => node.keys("*ght/*")))).map((keys) => keys.length), [500, 500]);
    await eventually(async () => (await Promise.all(nodes.map((node) => node.keys("left/*")))).map((keys) => keys.length), [500, 500]);
  }
  nodes.forEach((node) => node.disconnect());
}

main().catch((error) => { console.error(error); process.exit(1); });
