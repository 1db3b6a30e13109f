// Draws the curves of web::Timeline with Chart.js. The build combines this file and render.js into one module.

const NODE_COLORS = ["#3b7ddd", "#1fa089", "#9a6ad8", "#dd8f2c", "#d6609a", "#5fa8c9", "#8a9a3b", "#b07b5b"];
const MAX_LEGEND_ENTRIES = 12;

const themeColor = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
const curve = (label, values, index) => ({ label, values, color: NODE_COLORS[index % NODE_COLORS.length] });

const CHARTS = [
  {
    title: "Connected clients",
    hint: "Stacked by server",
    stacked: true,
    curves: (data) => data.clients.map(({ node, values }, index) => curve(node, values, index))
      .filter(({ values }, index) => index === 0 || values?.some((clients) => clients > 0)),
  },
  {
    title: "Messages per second",
    hint: "All servers, including traffic between them",
    curves: (data) => [curve("received", data.received, 0), curve("sent", data.sent, 1)],
  },
  {
    title: "JetStream lag",
    hint: "Entries not yet replicated",
    curves: (data) => [curve("all streams and consumers", data.lag, 2)],
  },
  {
    title: "Gaps in test traffic",
    hint: "Longest wait for a message, in milliseconds",
    curves: (data) => [curve("plain subscribers", data.plain_gap, 3), curve("handover subscribers", data.handover_gap, 0)],
  },
];

function clockTime(milliseconds) {
  const seconds = Math.round(milliseconds / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}

// Returns a round tick interval that yields about `count` ticks.
function tickInterval(end, count) {
  const seconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600].find((step) => step * 1000 * count >= end);
  return 1000 * (seconds ?? 3600 * Math.ceil(end / count / 3600000));
}

// Shades each restart, names it where there is room, and draws a line where the run was resumed.
const markers = {
  id: "markers",
  beforeDatasetsDraw({ ctx, chartArea: { top, height }, scales: { x } }, _, { restarts, resumptions }) {
    ctx.save();
    ctx.font = `600 11px ${Chart.defaults.font.family}`;
    ctx.textAlign = "center";
    for (const { node, from, until, failed } of restarts) {
      const left = x.getPixelForValue(from);
      const width = Math.max(x.getPixelForValue(until) - left - 1, 1);
      ctx.fillStyle = themeColor(failed ? "--bad" : "--soft");
      ctx.globalAlpha = 0.12;
      ctx.fillRect(left, top - 18, width, height + 18);
      ctx.globalAlpha = 1;
      const label = [`${node} ${failed ? "failed" : "restart"}`, node].find((text) => ctx.measureText(text).width <= width + 6);
      if (label) ctx.fillText(label, left + width / 2, top - 5);
    }
    ctx.fillStyle = themeColor("--warn");
    for (const time of resumptions) ctx.fillRect(x.getPixelForValue(time), top - 18, 1.5, height + 18);
    ctx.restore();
  },
};

function chartOptions({ stacked = false }, data, curves, width) {
  const color = themeColor("--soft");
  const end = Math.max(data.end, 1000);
  const interval = tickInterval(end, width / 80);
  const hasFewCurves = curves.length <= MAX_LEGEND_ENTRIES;
  return {
    animation: false,
    maintainAspectRatio: false,
    parsing: false,
    normalized: true,
    layout: { padding: { top: 18 } },
    interaction: { mode: hasFewCurves ? "index" : "nearest", intersect: false },
    elements: { point: { radius: 0 }, line: { borderWidth: hasFewCurves ? 1.5 : 0.5 } },
    scales: {
      x: {
        type: "linear", min: 0, max: end,
        afterBuildTicks: (axis) => {
          axis.ticks = Array.from({ length: Math.floor(end / interval) + 1 }, (_, index) => ({ value: index * interval }));
        },
        ticks: { color, maxRotation: 0, callback: clockTime },
        grid: { display: false },
        border: { color: themeColor("--line") },
      },
      y: {
        stacked, min: 0, suggestedMax: 4,
        ticks: { color, precision: 0, maxTicksLimit: 5 },
        grid: { color: themeColor("--line"), tickLength: 6, tickColor: "transparent" },
        border: { display: false },
      },
    },
    plugins: {
      markers: { restarts: data.restarts, resumptions: data.resumptions },
      legend: { display: hasFewCurves, position: "bottom", onClick: null, labels: { color, boxWidth: 10, boxHeight: 10 } },
      tooltip: { callbacks: { title: ([item]) => clockTime(item.parsed.x) } },
    },
  };
}

// Creates or updates the chart. A figure without measurements is hidden.
function drawChart(figure, kind, data) {
  document.getElementById("restart-hint").hidden = data.restarts.length === 0;
  const curves = kind.curves(data).filter(({ values }) => values);
  figure.hidden = curves.length === 0;
  if (figure.hidden) return;
  const canvas = figure.querySelector("canvas");
  const peak = Math.max(...curves.map(({ values }) => Math.max(...values)));
  canvas.setAttribute("aria-label", `${kind.title} over time. The peak value is ${peak}.`);
  const datasets = curves.map(({ label, values, color }, index) => ({
    label,
    data: values.map((y, at) => ({ x: data.times[at], y })),
    borderColor: color,
    backgroundColor: kind.stacked ? `${color}80` : color,
    fill: kind.stacked ? (index === 0 ? "origin" : "-1") : false,
  }));
  const options = chartOptions(kind, data, curves, figure.clientWidth);
  const chart = Chart.getChart(canvas);
  if (!chart) {
    Chart.defaults.font.family = getComputedStyle(canvas).fontFamily;
    new Chart(canvas, { type: "line", data: { datasets }, options, plugins: [markers] });
    return;
  }
  chart.data.datasets = datasets;
  chart.options = options;
  chart.update();
}

