// screenshots.mjs NATSCTL DIRECTORY: upgrades three real servers with clients and streams, first to a good release and then to a
// broken one. Writes screenshots of the running, the failed and the finished upgrade, and upgrade.png, which is the one in docs/images.
//
//   cd tests/system/e2e/js && npm ci && node screenshots.mjs ../../../../build/natsctl /tmp/shots
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { connect } from "@nats-io/transport-node";
import { LAPTOP, PHONE, launch } from "./browser.mjs";

const [natsctl, output] = process.argv.slice(2);
const releases = process.env.NATS_SERVERS ?? `${homedir()}/.cache/natsctl/nats-servers`;
const binary = (version) => `${releases}/${version}/nats-server`;
const directory = mkdtempSync(`${tmpdir()}/screenshots-`);
const NUMBERS = [1, 2, 3];
const addresses = (number) => `client: 127.0.0.1:1422${number}, route: 127.0.0.1:1622${number}, monitor: 127.0.0.1:1822${number}`;

function write(name, text) {
  writeFileSync(`${directory}/${name}`, text, { mode: 0o700 });
  return `${directory}/${name}`;
}

const plan = (name, version, program) => write(name, `apiVersion: natsctl/v1
kind: ClusterPlan
cluster: prod
release: { version: ${version}, binary: ${program} }
nodes:
${NUMBERS.map((number) => `  - { name: nats${number}, ${addresses(number)}, config: nats${number}.conf }`).join("\n")}
temp_node: { name: temp, ${addresses(4)}, copy_from: nats1, binary: ${binary("2.10.27")} }
policy: { accept: [duplicate-messages, no-rollback], drain: { duration: 30s, grace: 2s }, gates: { stable_for: 2s, timeout: 20s } }
probe: { rate: 50 }
`);

for (const number of NUMBERS) {
  write(`nats${number}.conf`, `server_name: nats${number}
listen: 127.0.0.1:1422${number}
http: 127.0.0.1:1822${number}
lame_duck_duration: 30s
lame_duck_grace_period: 2s
jetstream { store_dir: "${directory}/store${number}" }
cluster { name: prod, listen: 127.0.0.1:1622${number}, routes: [${NUMBERS.map((peer) => `"nats://127.0.0.1:1622${peer}"`)}] }
`);
}

async function startClients() {
  const servers = NUMBERS.map((number) => `127.0.0.1:1422${number}`);
  const names = ["checkout", "billing", "shipping"];
  const clients = await Promise.all(Array.from({ length: 36 }, (_, index) =>
    connect({ servers, name: names[index % 3], maxReconnectAttempts: -1, reconnectTimeWait: 250 })));
  for (const name of ["ORDERS", "INVOICES", "PARCELS"]) {
    const api = (subject, request) => clients[0].request(`$JS.API.${subject}`, JSON.stringify(request), { timeout: 20_000 });
    await api(`STREAM.CREATE.${name}`, { name, subjects: [`${name}.>`], num_replicas: 3 });
    await api(`CONSUMER.DURABLE.CREATE.${name}.worker`, { stream_name: name, config: { durable_name: "worker", ack_policy: "explicit" } });
    clients.slice(0, 3).forEach((client) => setInterval(() => client.request(`${name}.new`, "{}").catch(() => {}), 100));
  }
}

async function photograph(page, name) {
  for (const [device, viewport] of Object.entries({ phone: PHONE, laptop: LAPTOP })) {
    await page.setViewportSize(viewport);
    await page.evaluate(() => Object.values(Chart.instances).forEach((chart) => chart.resize()));
    await page.screenshot({ path: `${output}/${name}-${device}.png`, fullPage: true });
  }
}

const options = ["--state-dir", `${directory}/state`];
const execute = (...words) => execFileSync(natsctl, [...words, ...options], { stdio: "inherit" });

// Opens the page of a new upgrade, and returns the end of natsctl.
async function upgrade(page, file) {
  const child = spawn(natsctl, ["upgrade", file, "--yes", "--web", ...options], { stdio: ["ignore", "inherit", "pipe"] });
  const exit = once(child, "exit");
  for await (const line of createInterface(child.stderr)) {
    const urls = line.match(/the first URL in (.+);/);
    if (urls) return page.goto(readFileSync(urls[1], "utf8").split("\n")[0]).then(() => ({ exit }));
    console.error(line);
  }
  throw new Error("natsctl has served no page");
}

// A release that claims to be new, but starts the old server.
const broken = write("broken", `#!/bin/sh\n[ $# -gt 1 ] && exec ${binary("2.10.27")} "$@"\necho nats-server: v2.10.29\n`);
const before = plan("before.yaml", "2.9.10", binary("2.9.10"));
mkdirSync(output, { recursive: true });
const browser = await launch();
try {
  execute("up", before);
  await startClients();
  const page = await browser.newPage({ viewport: LAPTOP });
  page.setDefaultTimeout(150_000);
  const headline = (text) => page.getByRole("heading", { level: 1, name: text }).waitFor();

  let { exit } = await upgrade(page, plan("plan.yaml", "2.10.27", binary("2.10.27")));
  await page.getByText(/2 of 3 servers are done\. \w+ is restarting/).waitFor();
  await page.locator("[data-state=active] > .node").getByText(/· 1?\d clients?/).waitFor();
  const chart = await page.locator("figure").first().boundingBox();
  await page.screenshot({ path: `${output}/upgrade.png`, fullPage: true, clip: { x: 64, y: 0, width: 1152, height: chart.y + chart.height + 10 } });
  await photograph(page, "running");
  await exit;
  await headline("succeeded");
  await photograph(page, "finished");

  ({ exit } = await upgrade(page, plan("broken.yaml", "2.10.29", broken)));
  await exit;
  await headline("failed");
  await photograph(page, "failed");
} finally {
  await browser.close();
  execute("down", before);
  rmSync(directory, { recursive: true });
}
process.exit();
