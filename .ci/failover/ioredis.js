// Writes through the Sentinels on the given ports; see main.py.
const Redis = require("ioredis");

const sentinels = process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const client = new Redis({ sentinels, name: "mymaster" });
(async function write() {
  console.log(await client.set("ioredis", 1).then(() => "ok", () => "failed"));
  setTimeout(write, 10);
})();
