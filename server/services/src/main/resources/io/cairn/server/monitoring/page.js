// Draws the charts of the last hour, and refreshes the page while it is visible.
"use strict";
const charts = [];
const color = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

function draw(canvas, title, unit, lines, labels) {
  const ink = color("--quiet"), line = color("--line");
  charts.push(new Chart(canvas, {
    type: "line",
    data: { labels, datasets: lines },
    options: {
      animation: false, maintainAspectRatio: false, spanGaps: false, interaction: { mode: "index", intersect: false },
      elements: { point: { radius: labels.length > 1 ? 0 : 3 }, line: { borderWidth: 2 } },
      scales: {
        x: { ticks: { color: ink, maxTicksLimit: 6, maxRotation: 0 }, grid: { display: false } },
        y: { beginAtZero: true, ticks: { color: ink, maxTicksLimit: 5 }, grid: { color: line } }
      },
      plugins: { title: { display: true, text: title + " (" + unit + ")", color: color("--ink"), align: "start" },
        legend: { display: lines.length > 1, labels: { color: ink, usePointStyle: true, pointStyle: "line", pointStyleWidth: 36 } } }
    }
  }));
}

function show() {
  if (!window.Chart) return;
  charts.splice(0).forEach(chart => chart.destroy());
  document.getElementById("charts").hidden = false;
  const minutes = JSON.parse(document.getElementById("minutes").textContent);
  const labels = minutes.map(([at]) => new Date(at).toISOString().slice(11, 16));
  const line = (label, index, ink, dash) =>
    ({ label, data: minutes.map(minute => minute[index]), borderColor: ink, backgroundColor: ink, borderDash: dash });
  draw(document.getElementById("calls"), "Commands", "per second", [line("commands", 1, "#2f81f7", [])], labels);
  draw(document.getElementById("times"), "Command latency", "ms",
    [line("p50", 2, "#2f81f7", []), line("p99", 3, "#db6d28", [6, 3])], labels);
}

async function follow() {
  if (document.hidden) return;
  try {
    const answer = await fetch(".", { cache: "no-store" });
    if (!answer.ok) throw new Error(answer.statusText);
    const next = new DOMParser().parseFromString(await answer.text(), "text/html");
    document.title = next.title;
    document.querySelector("main").replaceWith(next.querySelector("main"));
    show();
  } catch (e) {
    const health = document.getElementById("health");
    health.className = "critical";
    health.textContent = "The server is not responding. The values below are stale.";
    document.title = "Not responding";
  }
}

show();
setInterval(follow, 5000);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", show);
document.addEventListener("visibilitychange", follow);
