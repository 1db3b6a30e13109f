// consume.mjs SERVERS STREAM:CONSUMER...: one connection for each pull consumer, with the library's defaults. Without a
// CONSUMER, it is an ordered one. They start on the servers in turn. Prints {"event":"ready"} when all have received a message.
//
// When its standard input ends, it waits until all have received another one, and prints the longest time between two
// messages of each consumer: {"event":"total","pauses":[31.2,0.3]}, in seconds. A pause that outlasts that wait counts until then.
import { jetstream } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";

const [serverList, ...names] = process.argv.slice(2);
const servers = serverList.split(",");
const received = names.map(() => 0);
const pauses = names.map(() => 0);

async function allReceive(seconds) {
  const start = performance.now();
  while (received.some((time) => time <= start)) {
    if (performance.now() - start > seconds * 1000) return false;
    await new Promise((done) => setTimeout(done, 50));
  }
  return true;
}

for (const [index, name] of names.entries()) {
  const connection = await connect({ servers: servers[index % servers.length], name: "js-worker" });
  const [stream, durable] = name.split(":");
  const ordered = { filter_subjects: `${stream}.live`, deliver_policy: "new" };
  const consumer = await jetstream(connection).consumers.get(stream, durable || ordered);
  await consumer.consume({
    callback: (message) => {
      const now = performance.now();
      if (received[index] > 0) pauses[index] = Math.max(pauses[index], (now - received[index]) / 1000);
      received[index] = now;
      if (durable) message.ack();
    },
  });
}
if (!(await allReceive(120))) throw new Error("a consumer receives nothing");
console.log(JSON.stringify({ event: "ready" }));

process.stdin.resume();
process.stdin.on("end", async () => {
  await allReceive(60);
  received.forEach((time, index) => (pauses[index] = Math.max(pauses[index], (performance.now() - time) / 1000)));
  console.log(JSON.stringify({ event: "total", pauses }));
  process.exit(0);
});
