// Draws the charts of the last hour, and refreshes the page while it is visible.
"use strict";
const charts = [];
const color = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

const BLUE = "#2f81f7", ORANGE = "#db6d28";
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 }).format;
const percent = value => short(value) + " %";
const duration = ms => ms === 0 ? "0" : ms < 1 ? short(ms * 1000) + " \u00b5s" : ms < 1000 ? short(ms) + " ms" : short(ms / 1000) + " s";
const clock = (millis, withSeconds) => new Date(millis).toISOString().slice(11, withSeconds ? 19 : 16);

// Draws one chart. `lines` maps the fields of the points to their labels; `empty` is shown if all values are missing.
function draw(id, points, lines, format, empty, scale) {
  const canvas = document.getElementById(id), fields = Object.keys(lines);
  if (points.every(point => fields.every(field => point[field] === null))) {
    canvas.parentNode.dataset.empty = empty;
    return;
  }
  const ink = color("--quiet");
  const max = points.at(-1).at, min = Math.min(points[0].at, max - 120000);
  const step = 60000 * ([1, 2, 5, 10].find(minutes => max - min <= 5 * 60000 * minutes) ?? 15);
  const ticks = [];
  for (let value = Math.ceil(min / step) * step; value <= max; value += step) ticks.push({ value });
  const datasets = fields.map((field, index) => {
    const isMissing = at => (points[at]?.[field] ?? null) === null;
    return {
      label: lines[field], data: points.map(point => ({ x: point.at, y: point[field] })), clip: false,
      borderColor: [BLUE, ORANGE][index], backgroundColor: [BLUE, ORANGE][index], borderDash: index ? [6, 3] : [], borderWidth: 2,
      // A value without neighbors has no line, so it is drawn as a dot.
      pointRadius: points.map((point, at) => isMissing(at - 1) && isMissing(at + 1) ? 3 : 0)
    };
  });
  charts.push(new Chart(canvas, {
    type: "line",
    data: { datasets },
    options: {
      animation: false, maintainAspectRatio: false, interaction: { mode: "index", intersect: false },
      layout: { autoPadding: false, padding: { top: 8, right: 16 } },
      scales: {
        x: { type: "linear", min, max, afterBuildTicks: axis => { axis.ticks = ticks; }, grid: { display: false },
          ticks: { color: ink, maxRotation: 0, callback: at => clock(at, false) } },
        y: { beginAtZero: true, afterFit: axis => { axis.width = 62; }, grid: { color: color("--line") }, border: { display: false },
          ticks: { color: ink, maxTicksLimit: 6, callback: format }, ...scale }
      },
      plugins: {
        legend: { display: fields.length > 1, position: "bottom",
          labels: { color: ink, padding: 6, usePointStyle: true, pointStyle: "line", pointStyleWidth: 28 } },
        tooltip: { callbacks: { title: ([item]) => clock(item.parsed.x, true) + " UTC",
          label: item => item.dataset.label + ": " + (item.parsed.y === null ? "\u2013" : format(item.parsed.y)) } }
      }
    }
  }));
}

// A scale with a tick at each power of ten, on which p50 stays readable although p99 is often a hundred times higher.
function logarithmic(points) {
  const exponents = points.flatMap(point => [point.p50, point.p99]).filter(ms => ms > 0).map(Math.log10);
  const low = Math.floor(Math.min(-1, ...exponents)), high = Math.ceil(Math.max(low + 1, ...exponents));
  const ticks = Array.from({ length: high - low + 1 }, (_, index) => ({ value: 10 ** (low + index) }));
  return { type: "logarithmic", min: 10 ** low, max: 10 ** high, afterBuildTicks: axis => { axis.ticks = ticks; } };
}

function show() {
  if (!window.Chart) return;
  charts.splice(0).forEach(chart => chart.destroy());
  document.getElementById("charts").hidden = false;
  const points = JSON.parse(document.getElementById("points").textContent);
  draw("calls", points, { calls: "Commands per second" }, short, "");
  draw("times", points, { p50: "p50", p99: "p99" }, duration, "No commands", logarithmic(points));
  draw("lag", points, { lag: "Lag" }, duration, "No replication link", { suggestedMax: 100 });
  draw("hits", points, { row: "Row cache", block: "Block cache" }, percent, "No cache lookups", { max: 100 });
}

async function follow() {
  if (document.hidden) return;
  try {
    // A relative URL would inherit a user name and password from the address bar, which fetch refuses.
    const answer = await fetch(location.origin + location.pathname, { cache: "no-store" });
    if (!answer.ok) {
      return showStale("The server responds with status " + answer.status + ".");
    }
    const next = new DOMParser().parseFromString(await answer.text(), "text/html");
    document.title = next.title;
    document.querySelector("main").replaceWith(next.querySelector("main"));
    show();
  } catch {
    showStale("The server is not responding.");
  }
}

function showStale(cause) {
  const health = document.getElementById("health");
  health.className = "critical";
  health.textContent = cause + " The values below are stale.";
  document.title = "Not responding";
}

show();
setInterval(follow, 5000);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", show);
document.addEventListener("visibilitychange", follow);
