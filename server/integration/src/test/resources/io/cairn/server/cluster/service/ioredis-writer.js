// Runs SET with the key and the value on each line of its standard input, and prints the reply or the error. It exits
// when its standard input is closed. The arguments are the ports of the cluster's nodes.
const { Cluster } = require("ioredis");
const { createInterface } = require("node:readline");

const cluster = new Cluster(process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port: Number(port) })));
cluster.on("error", (error) => console.error(error.message));

createInterface({ input: process.stdin })
  .on("line", (line) => cluster.set(...line.split(" ")).then(console.log, (error) => console.log(JSON.stringify(error.message))))
  .on("close", () => process.exit(0));
