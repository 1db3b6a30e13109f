// Renders the data of web::page_data(), and keeps it current when the page is served live.
//
// Names and messages come from servers and clients. They reach the document only as text nodes and attribute values.

const MAX_LARGE_NODES = 12;
const MAX_LIST_ITEMS = 5;
const MAX_SILENCE_MS = 8000;  // natsctl sends a heartbeat every three seconds
const RETRY_MS = 3000;

const isServed = document.documentElement.dataset.source === "server";
const token = new URLSearchParams(location.search).get("token");
const byId = (id) => document.getElementById(id);

let run = JSON.parse(byId("data").textContent);
const mayControl = run.may_control;  // updates do not repeat it
let isConnected = isServed;
let refusal = "";  // why the last button had no effect
let approved = "";  // the question that this page has answered

// Returns a new element. Children that are false, empty or undefined are left out.
function el(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children.flat().filter(Boolean));
  return element;
}

// Gives `parent` these children by changing only what differs, so that focus and selection survive an update. A <details> is opened
// or closed only when its data-open changes, and otherwise stays as the user left it.
function patch(parent, children) {
  const wanted = children.flat().filter(Boolean).map((child) => (typeof child === "string" ? new Text(child) : child));
  wanted.forEach((next, index) => {
    const old = parent.childNodes[index];
    if (!old) return parent.append(next);
    if (old.isEqualNode(next)) return;
    if (old.nodeName !== next.nodeName || old instanceof Text) return old.replaceWith(next);
    if (old.dataset.open === next.dataset.open) next.toggleAttribute("open", old.hasAttribute("open"));
    for (const name of old.getAttributeNames()) if (!next.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of next.attributes) old.setAttribute(name, value);
    patch(old, [...next.childNodes]);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

const symbol = () => el("span", { class: "symbol", "aria-hidden": true });
const hint = (...text) => el("span", { class: "hint" }, ...text);
const countOf = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
// All times are in UTC, like those in natsctl's messages.
const dateOf = (time, more) =>
  new Date(time).toLocaleString("en-GB", { timeZone: "UTC", day: "numeric", month: "short", hour: "2-digit", minute: "2-digit", ...more });
const definitions = (rows) => rows.map(([name, text]) => [el("dt", {}, name), el("dd", {}, text)]).flat();

const about = (topic) => run.summary.filter((statement) => statement.topic === topic).map(({ text }) => text);

// The other statements have cards of their own.
function summaryLines() {
  const isShown = ({ topic, detail }) => !detail && topic !== "follow-up" && topic !== "path" && !(topic === "result" && run.cause);
  return run.summary.filter(isShown).map(({ text, warning }) => el("p", warning ? { class: "warning" } : {}, text));
}

const question = () => `run=${encodeURIComponent(run.run)}&question=${run.question}`;

// Returns what the reader must know if the page no longer follows the run.
function describeStaleness() {
  if (!isServed || isConnected) return "";
  if (run.active) return "This page is out of date: the connection to natsctl was lost. It shows the last known state.";
  return run.resumable ? "natsctl has exited, so this page does not show whether the run has been resumed. To follow it, " +
    "add --web to the command that resumes it, or run natsctl report --web, and open the URL that natsctl prints." : "";
}

function describeLifetime() {
  if (!isServed || !run.report) return "";
  return isConnected ? `This page can be loaded only while natsctl is running. Afterwards, open ${run.report}`
    : `Reloading fails once natsctl has exited. Its report is ${run.report}`;
}

function renderHero() {
  const isLive = run.active && isConnected;
  const isStale = run.active && !isConnected;
  document.title = run.title;
  byId("hero").dataset.state = isStale ? "pending" : run.status;
  patch(byId("masthead"), [
    el("span", {}, "NATS cluster ", el("b", {}, run.cluster)),
    el("span", {}, isLive ? "● Live from natsctl" : isStale ? "Not connected" : "Report by natsctl"),
  ]);
  patch(byId("headline"), [symbol(), el("h1", {}, run.title), el("p", {}, run.details.join(" ")), summaryLines()]);
  patch(byId("hops"), run.hops.map(({ release, state, label }) =>
    el("li", { "data-state": state }, symbol(), el("b", {}, release), " ", hint(label))));
  const { done, all, unit } = run.progress ?? {};
  patch(byId("progress"), run.active && unit ? [
    el("progress", { max: all, value: done, "aria-label": "Progress" }),
    hint(`${done} of ${all} ${unit}`, run.remaining && `, about ${run.remaining} left`),
  ] : []);
  for (const name of ["approve", "pause", "abort"]) byId(name).hidden = !isLive || !mayControl || !run.buttons.includes(name);
  if (approved === question()) byId("approve").hidden = true;
  if (byId("abort").hidden) byId("confirm-abort").close();
  patch(byId("notice"), [describeStaleness() || run.problem || refusal || run.pending]);
  patch(byId("lifetime"), [describeLifetime()]);
  const [started, ended] = [run.started, run.ended].map((time) => time && dateOf(time, { year: "numeric", timeZoneName: "short" }));
  const facts = [["Version", run.versions], ["Duration", run.duration], ["Started", started], ["Ended", ended], ["Started by", run.user]];
  patch(byId("facts"), facts.filter(([, text]) => text).map((fact) => el("div", {}, definitions([fact]))));
}

function unmetConditions(step) {
  return step?.unmet && el("table", { class: "unmet" },
    el("thead", {}, el("tr", {}, ["Unmet condition", "Expected", "Actual"].map((head) => el("th", { scope: "col" }, head)))),
    el("tbody", {},
      step.unmet.map(({ condition, node, expected, actual }) => el("tr", {},
        el("td", {}, condition, " ", hint(node)),
        el("td", { "data-head": "Expected" }, expected),
        el("td", { "data-head": "Actual" }, actual))),
      step.more_unmet && el("tr", {}, el("td", { colspan: 3 }, `and ${step.more_unmet} more`))));
}

function finding({ id, severity, subject, what, why, remedy }) {
  const isAccepted = severity === "accepted";
  return el("li", {}, !isAccepted && el("b", {}, `${severity} `), subject && `${subject}: `, what, " ",
    hint(isAccepted ? `${why} [${id}]` : `${why} ${remedy} [${id}]`));
}

function shortList(items) {
  const more = items.slice(MAX_LIST_ITEMS);
  return [
    el("ul", {}, items.slice(0, MAX_LIST_ITEMS)),
    more.length > 0 && el("details", {}, el("summary", { class: "hint" }, `and ${more.length} more`), el("ul", {}, more)),
  ];
}

function renderAttention() {
  const card = (state, title, ...content) =>
    el("section", { class: "card", ...(state && { "data-state": state }) }, el("h2", {}, title), ...content);
  const isHeld = run.status === "held";
  const conditions = unmetConditions(run.failed_step);
  const message = el("pre", {}, run.cause);
  const accepted = run.findings.filter(({ severity }) => severity === "accepted");
  patch(byId("attention"), [
    run.cause && isHeld && card("held", "Why the run is on hold", el("p", {}, run.cause)),
    run.cause && !isHeld && card("failed", "What went wrong",
      conditions, conditions ? el("details", {}, el("summary", { class: "hint" }, "Full error message"), message) : message),
    about("failure").length > 0 && card("undone", "Earlier failures", shortList(about("failure").map((text) => el("li", {}, text)))),
    about("follow-up").length + run.commands.length > 0 && card("", "What to do next", el("ul", {},
      about("follow-up").map((text) => el("li", {}, text)),
      run.commands.map(({ purpose, command }) => el("li", {}, `${purpose}:`, el("code", { class: "command" }, command))))),
    accepted.length > 0 && card("undone", "Accepted risks", shortList(accepted.map(finding))),
  ]);
}

function nodeCard(node) {
  const classes = [node.temporary && "temporary", !node.version && "detached"].filter(Boolean).join(" ");
  return el("li", { "data-state": node.state, class: classes }, el("div", { class: "node card" },
    el("h3", {}, node.name, " ", el("span", { class: "label" }, node.label)),
    node.health && el("p", { class: "version" }, node.version || "–", " ", node.was && hint(`was ${node.was}`)),
    node.health && el("p", { class: "values" },
      el("span", { class: "health", "data-state": node.health_state }, node.health), node.version && ` · ${countOf(node.clients, "client")}`),
    node.leaders !== undefined && el("p", { class: "hint" }, countOf(node.leaders, "JetStream leader"), node.meta_leader && " · meta leader"),
    node.temporary && el("p", { class: "hint" }, "temporary, only for this run")));
}

function stepRow(step) {
  const isPlain = step.result === "succeeded" || step.state === "pending";
  return el("li", { class: "step", "data-state": step.state },
    el("span", { class: "symbol", role: "img", "aria-label": step.result }),
    el("span", {}, el("b", {}, step.action), " ", hint(run.meanings[step.action], step.gate && ` · gate ${step.gate}`)),
    hint(!isPlain && `${step.result}, `, step.took),
    unmetConditions(step),
    step.earlier_errors?.map((error) => el("pre", {}, `An earlier attempt failed: ${error}`)),
    step.text && el(step.state === "failed" ? "pre" : "p", {}, step.text));
}

function stepGroup(group) {
  const isOpen = group.state === "active" || group.state === "failed";
  return el("details", { "data-state": group.state, "data-open": isOpen, ...(isOpen && { open: "" }) },
    el("summary", {}, symbol(), el("span", {}, el("b", {}, group.title), " ", group.hop && hint(`to ${group.hop}`)),
      hint(group.state === "failed" && "failed, ", `${group.done} of ${countOf(group.all, "step")}`, group.took && `, ${group.took}`)),
    el("ol", {}, group.steps.map(stepRow)));
}

function renderRecord() {
  const others = run.findings.filter(({ severity }) => severity !== "accepted");
  const history = run.history.map(({ time, what, by }) => [dateOf(time, { second: "2-digit" }), by ? `${what} by ${by}` : what]);
  const measured = [["Test traffic", about("traffic").join("\n")], ["JetStream", about("jetstream").join("\n")]].filter(([, text]) => text);
  patch(byId("record"), [
    el("section", {}, el("h2", {}, "Activity ", hint("in UTC")), el("dl", {}, definitions(history))),
    el("section", {}, el("h2", {}, "Details"), el("dl", {}, definitions([...measured, ...run.record]))),
    others.length > 0 && el("section", { class: "findings" }, el("h2", {}, "Findings"), shortList(others.map(finding))),
  ]);
}

function renderCharts() {
  const figures = document.querySelector(".figures");
  if (!figures.firstChild) {
    figures.append(...CHARTS.map((kind) => el("figure", {},
      el("figcaption", {}, el("strong", {}, kind.title), " ", hint(kind.hint)),
      el("div", { class: "plot" }, el("canvas", { role: "img" })))));
  }
  byId("charts").hidden = !run.charts.times;
  CHARTS.forEach((kind, index) => drawChart(figures.children[index], kind, run.charts));
}

function render() {
  document.querySelector("main").hidden = false;
  renderHero();
  renderAttention();
  patch(byId("cluster"), [el("ul", { class: run.nodes.length > MAX_LARGE_NODES ? "nodes many" : "nodes" }, run.nodes.map(nodeCard))]);
  patch(byId("steps"), run.groups.map(stepGroup));
  renderRecord();
  renderCharts();
}

// natsctl ends the stream when it exits, but a proxy or a sleeping laptop can also stall it. The page tries again until the run has finished.
function follow() {
  const events = new EventSource(`events?token=${encodeURIComponent(token)}`);
  const disconnect = () => {
    clearTimeout(watchdog);
    events.close();
    isConnected = false;
    renderHero();
    if (run.resumable) setTimeout(follow, RETRY_MS);
  };
  let watchdog = setTimeout(disconnect, MAX_SILENCE_MS);
  const noteContact = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(disconnect, MAX_SILENCE_MS);
  };
  events.addEventListener("alive", noteContact);
  events.onmessage = ({ data }) => {
    noteContact();
    const next = JSON.parse(data);
    if (next.status !== run.status) refusal = "";
    run = next;
    isConnected = true;
    if (!document.hidden) render();
    document.title = run.title;
  };
  events.onerror = disconnect;
}

// Returns whether natsctl has accepted the request.
async function send(request, query = "") {
  try {
    const response = await fetch(`${request}?${query}`, { method: "POST", headers: { Authorization: `Bearer ${token}` } });
    refusal = response.ok ? "" : await response.text();
  } catch {
    refusal = `natsctl did not respond, so the ${request} request may not have arrived.`;
  }
  renderHero();
  return !refusal;
}

// The second click of a double click must not answer the next question, or hit the button that has moved under the pointer.
byId("approve").onclick = async ({ detail }) => {
  if (detail > 1) return;
  approved = question();
  renderHero();
  if (await send("approve", approved)) return;
  approved = "";
  renderHero();
};
byId("pause").onclick = ({ detail }) => detail > 1 || send("pause");
byId("abort").onclick = ({ detail }) => detail > 1 || byId("confirm-abort").showModal();
byId("keep-running").onclick = () => byId("confirm-abort").close();
byId("really-abort").onclick = () => {
  byId("confirm-abort").close();
  send("abort");
};

// When printing, use the light theme and expand all steps.
let openedForPrint = [];
function setPrinting(isPrinting) {
  if (isPrinting) openedForPrint = [...document.querySelectorAll("details:not([open])")];
  for (const details of openedForPrint) details.open = isPrinting;
  document.documentElement.classList.toggle("printing", isPrinting);
  renderCharts();
}
addEventListener("beforeprint", () => setPrinting(true));
addEventListener("afterprint", () => setPrinting(false));
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", renderCharts);
document.addEventListener("visibilitychange", () => document.hidden || render());

render();
if (isServed) follow();
