// page.mjs SCENARIO URL|FILE [ARGUMENT]: opens the page of a run, does what a person would do, and asserts what that person sees.
// In every scenario the page must make no request to another server, and cause no error. ../web_test.cc runs the upgrades.
import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import axe from "axe-core";
import { LAPTOP, PHONE, launch } from "./browser.mjs";

const [scenario, place, argument] = process.argv.slice(2);
const url = place.startsWith("http:") ? new URL(place) : pathToFileURL(place);

const browser = await launch();
const page = await browser.newPage({ viewport: LAPTOP, timezoneId: "Asia/Tokyo" });
page.setDefaultTimeout(90_000);
const problems = [];
page.on("pageerror", (error) => problems.push(error.message));
page.on("dialog", (dialog) => problems.push(`a script has run: ${dialog.message()}`));
// The page looks for a resumed run after natsctl has exited, and one scenario provokes a refusal.
const isExpected = (text) => /ERR_CONNECTION_REFUSED|status of 409/.test(text);
page.on("console", (message) => message.type() === "error" && !isExpected(message.text()) && problems.push(message.text()));
page.on("request", (request) => {
  const isOwn = url.protocol === "file:" ? request.url() === url.href : request.url().startsWith(`${url.origin}/`);
  if (!isOwn) problems.push(`external request: ${request.url()}`);
});

const headline = (text) => page.getByRole("heading", { level: 1, name: text }).waitFor();
const section = (title) => page.locator("section", { has: page.getByRole("heading", { level: 2, name: title }) });
const server = (name) => section("Servers").getByRole("listitem").filter({ has: page.getByRole("heading", { name: new RegExp(`^${name} `) }) });
const shows = async (locator, pattern) => assert.match(await locator.innerText(), pattern);
const buttons = () => page.getByRole("button").allInnerTexts();

// Returns how many pixels of the chart have a color. Its grid and its text are gray.
const paintedPixels = (title) => page.getByRole("img", { name: title }).evaluate((canvas) => {
  const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height * 0.8);
  return data.filter((red, at) => at % 4 === 0 && data[at + 3] > 100 && Math.abs(red - data[at + 2]) > 80).length;
});

async function isAccessible() {
  await page.evaluate(axe.source);
  for (const [viewport, colorScheme] of [[PHONE, "dark"], [LAPTOP, "light"]]) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
    const { violations } = await page.evaluate(() => axe.run({ resultTypes: ["violations"], preload: false }));
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    assert.deepEqual(serious.map(({ id, nodes }) => `${colorScheme}: ${id}: ${nodes[0].html}`), []);
  }
}

async function endTheHold() {
  await headline("is on hold");
  assert.deepEqual(await buttons(), ["Pause", "Abort…"]);
  rmSync(argument);
}

// Returns where Pause is on a phone.
async function placeOfPause() {
  await page.setViewportSize(PHONE);
  const box = await page.getByRole("button", { name: "Pause" }).boundingBox();
  assert(box.height >= 44);
  await page.setViewportSize(LAPTOP);
  return box;
}

async function showsSuccess() {
  await headline("The upgrade of demo to 2.10.29 succeeded");
  await shows(page.locator("header"), /2\.10\.27 → 2\.10\.29[^]*Duration[^]*UTC[^]*Started by\s+\S+@/);
  for (const name of ["A", "B"]) await shows(server(name), /done\s+2\.10\.29 was 2\.10\.27\s+healthy · \d+ client/);
  await shows(server("C"), /removed[^]*temporary/);
  await shows(section("Activity"), /Approved after [AB] by the web page \(127\.0\.0\.1\)/);
  for (const chart of ["Connected clients", "Messages per second", "Gaps in test traffic"]) assert(await paintedPixels(chart) > 50, chart);
  assert.equal(await page.getByRole("img", { name: "JetStream lag" }).count(), 0);
  assert.deepEqual(await buttons(), []);
}

const scenarios = {
  async upgrade() {
    await page.goto(url.href);
    await headline("is on hold");
    const place = await placeOfPause();
    await endTheHold();
    await headline("is waiting for approval");
    assert.deepEqual(await placeOfPause(), place);
    await shows(section("Servers"), /pending\s+2\.10\.27/);
    await isAccessible();
    // Only the keyboard: a look at the question of Abort, and then the approval.
    for (const key of ["Tab", "Tab", "Tab", "Enter"]) await page.keyboard.press(key);
    await page.getByRole("dialog", { name: "Abort this run?" }).waitFor();
    for (const key of ["Escape", "Shift+Tab", "Shift+Tab", "Enter"]) await page.keyboard.press(key);
    await showsSuccess();
  },

  async report() {
    await page.goto(url.href);
    await showsSuccess();
    const step = section("Steps").getByText("restart-node").first();
    assert(!await step.isVisible());
    await page.evaluate(() => dispatchEvent(new Event("beforeprint")));
    assert(await step.isVisible());
    await isAccessible();
  },

  async failure() {
    await page.goto(url.href);
    await endTheHold();
    await headline(/The upgrade of demo to 2\.10\.29 failed at [AB]/);
    await shows(page.locator("header"), /A, B are on 2\.10\.27/);
    await shows(section("What went wrong").getByRole("table"), /Expected\s+Actual[^]*full-mesh/);
    await shows(section("What to do next"), /natsctl resume \d+-/);
    await shows(section("Servers"), /failed, recovered\s+2\.10\.27\s+healthy/);
    await shows(section("Steps"), /restart-node[^]*failed[^]*: recovery/);
    await page.getByRole("alert").getByText("does not show whether the run has been resumed").waitFor();
    await shows(page.locator("header"), /Its report is \S+report\.html/);
    await isAccessible();
  },

  // Every line in the file `argument` is on the page, unless it begins with "!". Then it must not be.
  async summary() {
    await page.goto(url.href);
    const text = await page.locator("body").innerText();
    for (const line of readFileSync(argument, "utf8").trim().split("\n")) assert(line.startsWith("!") ? !text.includes(line.slice(1)) : text.includes(line), line);
    await shows(page.locator("header"), /Ended\s+\d+ \w+ \d{4}/);
    await shows(section("Activity"), /\d\d:\d\d:\d\d\s+Restart of [ABD] began/);
  },

  // The page stays open while natsctl exits, and while the test resumes the run on the same port.
  async resume() {
    const confirmed = async () => Number((await section("Details").innerText()).match(/(\d+) messages confirmed/)[1]);
    await page.goto(url.href);
    await shows(page.locator("header"), /only while natsctl is running\. Afterwards, open \S+report\.html/);
    await endTheHold();
    await headline("is waiting for approval");
    await page.getByRole("button", { name: "Pause" }).click();
    await page.getByRole("alert").getByText("natsctl has exited").waitFor();
    await shows(server("C"), /not removed by this run/);
    writeFileSync(`${argument}.paused`, String(await confirmed()));

    await headline("is on hold");
    assert.equal(await page.getByRole("alert").count(), 0);
    await endTheHold();
    await headline("succeeded");
    await shows(server("C"), /^C\s+removed/);
    assert.doesNotMatch(await page.locator("body").innerText(), /still running/);
    writeFileSync(`${argument}.total`, String(await confirmed()));
  },

  // The server that is restarting will fail its health gate.
  async abort() {
    await page.goto(url.href);
    await endTheHold();
    await page.getByText(/[AB] is restarting/).waitFor();
    await page.getByRole("button", { name: "Abort…" }).click();
    await page.locator("#really-abort").click();
    await page.getByRole("alert").getByText("The abort requested by the web page").waitFor();
    await section("What to do next").getByText(/The abort requested by the web page .* was not carried out/).waitFor();
    assert.equal(await page.getByRole("dialog").count(), 0);
  },

  // The test continues the suspended rollback when the file `argument` is gone.
  async rollback() {
    await page.goto(url.href);
    await headline("is being rolled back");
    await shows(page.locator("header"), /1 of 2 servers rolled back[^]*2\.10\.29 → 2\.10\.27 \(rollback\)/);
    rmSync(argument);
    await headline("was rolled back");
    for (const name of ["A", "B"]) await shows(server(name), /rolled back\s+2\.10\.27/);
    await shows(page.locator("header"), /2\.10\.29 → 2\.10\.27 \(rollback\)/);
  },

  // The first tab stops receiving events, while a second one approves.
  async stale() {
    await page.addInitScript(() => {
      const Source = EventSource;
      globalThis.EventSource = class extends Source {
        constructor(address) {
          super(address);
          for (const type of ["message", "alive"]) this.addEventListener(type, (event) => globalThis.isStalled && event.stopImmediatePropagation());
        }
      };
    });
    await page.clock.install();
    await page.goto(url.href);
    await endTheHold();
    await headline("is waiting for approval");
    await page.clock.pauseAt(await page.evaluate(() => Date.now() + 1000));
    await page.evaluate(() => { globalThis.isStalled = true; });

    const other = await browser.newPage();
    await other.goto(url.href);
    const asked = await other.getByText("is done. Continue with").innerText();
    await other.getByRole("button", { name: "Approve" }).dblclick();
    await other.getByText("is done. Continue with").filter({ hasNotText: asked.split(" ")[0] + " is done" }).waitFor({ timeout: 90_000 });
    assert.equal(await other.getByRole("alert").count(), 0);

    await page.getByRole("button", { name: "Approve" }).click();
    await page.getByRole("alert").getByText("nothing was approved").waitFor();
    await page.getByRole("button", { name: "Abort…" }).click();
    await page.clock.runFor(9000);
    await page.getByRole("alert").getByText("This page is out of date").waitFor();
    assert.deepEqual(await buttons(), []);
    await other.getByRole("button", { name: "Pause" }).click();
  },

  // Measures the processor time of the page, which other programs on a busy host do not lengthen.
  async large() {
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
    await page.goto(url.href);
    await page.evaluate(() => new Promise((painted) => requestAnimationFrame(() => requestAnimationFrame(painted))));
    const { metrics } = await devtools.send("Performance.getMetrics");
    const seconds = metrics.find(({ name }) => name === "TaskDuration").value;
    console.log(`opened in ${seconds} s`);
    assert(seconds > 0 && seconds < 2);
    await headline("The upgrade of fleet to 2.10.27 succeeded");
    assert.equal(await page.locator(".node").count(), 100);
    assert((await page.locator(".node").first().innerText()).startsWith(argument));
    assert(await paintedPixels("Connected clients") > 50);
  },
};

try {
  await scenarios[scenario]();
  assert.deepEqual(problems, []);
} catch (error) {
  console.log(problems, await page.locator("body").innerText());
  throw error;
} finally {
  await browser.close();
}
