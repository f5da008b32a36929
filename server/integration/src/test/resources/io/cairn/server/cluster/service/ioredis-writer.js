// Adds 0, 1, 2 and so on to the set "ioredis", and repeats a write that fails. It prints one line per attempt, and exits
// when its standard input is closed. The arguments are the ports of the cluster's nodes.
const { Cluster } = require("ioredis");
const { setTimeout: sleep } = require("node:timers/promises");

const cluster = new Cluster(process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port: Number(port) })));
cluster.on("error", (error) => console.error(error.message));
process.stdin.on("end", () => process.exit(0)).resume();

(async () => {
  for (let next = 0; ; await sleep(5)) {
    try {
      await cluster.sadd("ioredis", next);
      next++;
      console.log("OK");
    } catch (error) {
      console.log(JSON.stringify(error.message));
    }
  }
})();
