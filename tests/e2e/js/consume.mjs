// consume.mjs SERVERS STREAM:CONSUMER...: one connection for each pull consumer, with the library's defaults. They start
// on the servers in turn. Prints {"event":"ready"} when all have received a message.
//
// When its standard input ends, it waits until all have received another one, and prints the longest time between two
// messages of a consumer: {"event":"total","pause":31.2}, in seconds.
import { jetstream } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";

const [serverList, ...names] = process.argv.slice(2);
const servers = serverList.split(",");
const received = names.map(() => 0);
let pause = 0;

async function allReceive() {
  const start = performance.now();
  while (received.some((time) => time <= start)) {
    if (performance.now() - start > 120_000) throw new Error("a consumer receives nothing");
    await new Promise((done) => setTimeout(done, 50));
  }
}

for (const [index, name] of names.entries()) {
  const connection = await connect({ servers: servers[index % servers.length], name: "js-worker" });
  const consumer = await jetstream(connection).consumers.get(...name.split(":"));
  await consumer.consume({
    callback: (message) => {
      const now = performance.now();
      if (received[index] > 0) pause = Math.max(pause, now - received[index]);
      received[index] = now;
      message.ack();
    },
  });
}
await allReceive();
console.log(JSON.stringify({ event: "ready" }));

process.stdin.resume();
process.stdin.on("end", async () => {
  await allReceive();
  console.log(JSON.stringify({ event: "total", pause: pause / 1000 }));
  process.exit(0);
});
