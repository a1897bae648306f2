// The last five minutes of writes, lag and latency. The history lives in the page, so an unwatched broker keeps none.

import { byId, compact, duration, time } from "./dom.js";

const WINDOW_SECONDS = 300;
const MIN_SECONDS = 30;
const GAP_SECONDS = 10;
const HEIGHT = 120;
const BROKER_COLORS = ["#1596ad", "#9470e0", "#e08a14", "#3aa665", "#dd5a86", "#4d86e8"];
/** Quantiles differ by their dashes, so that a color always means a broker. */
const QUANTILE_DASHES = [[], [7, 4], [2, 3]];

/** @param {string} name */
const themed = (name) => () => getComputedStyle(document.body).getPropertyValue(name);

class Chart {
  /** @type {{seconds: number, values: Record<string, number | undefined>}[]} */
  samples = [];

  /** @param {string} id @param {(value: number) => string} format @param {(index: number) => import("uplot").Series} style */
  constructor(id, format, style) {
    this.format = format;
    this.style = style;
    const parent = byId(id);
    const axis = { stroke: themed("--muted"), font: "11px system-ui", ticks: { show: false } };
    this.plot = new uPlot(
      {
        width: parent.clientWidth,
        height: HEIGHT,
        padding: [8, 26, 0, 0],
        series: [{}],
        legend: {
          markers: { dash: (_plot, index) => ["solid", "dashed", "dotted"][style(index - 1).dash ? index - 1 : 0] },
        },
        cursor: { y: false, drag: { x: false } },
        scales: {
          x: { range: (plot) => [Math.min(plot.data[0][0], Date.now() / 1000 - MIN_SECONDS), Date.now() / 1000] },
          y: { range: (_plot, _min, max) => [0, Math.max(1, max * 1.1)] },
        },
        axes: [
          {
            ...axis,
            size: 22,
            space: 90,
            grid: { show: false },
            values: (_plot, ticks) => ticks.map((tick) => time(tick * 1000)),
          },
          {
            ...axis,
            size: 56,
            space: 22,
            grid: { stroke: themed("--line"), width: 1 },
            values: (_plot, ticks) => ticks.map((tick) => format(tick)),
          },
        ],
      },
      [[Date.now() / 1000]],
      parent,
    );
    new ResizeObserver(() => this.plot.setSize({ width: parent.clientWidth, height: HEIGHT })).observe(parent);
    // A canvas keeps its colors, and no new sample repaints it while the broker is lost.
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.plot.redraw(false));
  }

  /** @param {Record<string, number | undefined>} values by series; a missing one leaves a gap */
  add(values) {
    const seconds = Date.now() / 1000;
    this.samples = this.samples.filter((sample) => sample.seconds > seconds - WINDOW_SECONDS);
    if (seconds - (this.samples.at(-1)?.seconds ?? seconds) > GAP_SECONDS) {
      this.samples.push({ seconds: seconds - 1, values: {} });
    }
    this.samples.push({ seconds, values });
    for (const label of Object.keys(values)) {
      if (!this.plot.series.some((series) => series.label === label)) this.addSeries(label);
    }
    this.plot.setData([
      this.samples.map((sample) => sample.seconds),
      ...this.plot.series
        .slice(1)
        .map((series) => this.samples.map((sample) => sample.values[String(series.label)] ?? null)),
    ]);
    this.plot.setLegend({});
  }

  /** @param {string} label */
  addSeries(label) {
    this.plot.addSeries({
      label,
      ...this.style(this.plot.series.length - 1),
      width: 2,
      points: { show: false },
      value: (_plot, hovered, _series, index) => {
        const value = index == null ? this.samples.at(-1)?.values[label] : hovered;
        return value == null ? "–" : this.format(value);
      },
    });
  }
}

/** @param {number} index */
function brokerStyle(index) {
  const stroke = BROKER_COLORS[index % BROKER_COLORS.length];
  return { stroke, fill: `${stroke}18` };
}

/** Created with the first sample, since other pages do not need them. @type {Chart[] | undefined} */
let charts;

/** @param {Broker[]} brokers */
export function addSample(brokers) {
  charts ??= [
    new Chart("writes", compact, brokerStyle),
    new Chart("lag", compact, brokerStyle),
    new Chart("latency", duration, (index) => ({ stroke: themed("--muted"), dash: QUANTILE_DASHES[index] })),
  ];
  const [writes, lag, latency] = charts;
  const summaries = brokers.flatMap((broker) => broker.summary ?? []);
  const followers = summaries.flatMap((summary) => summary.followers);
  /** @param {(broker: Broker) => number | undefined} value */
  const perBroker = (value) => Object.fromEntries(brokers.map((broker) => [`Broker ${broker.id}`, value(broker)]));
  /** @param {"p50Ms" | "p99Ms" | "p999Ms"} quantile */
  const slowest = (quantile) =>
    Math.max(0, ...summaries.map((summary) => summary.commitLatency[quantile])) || undefined;

  writes.add(perBroker((broker) => broker.summary?.writeRate.recordsPerSecond));
  lag.add(perBroker(({ id }) => followers.reduce((sum, one) => sum + (one.brokerId === id ? one.lagOffsets : 0), 0)));
  latency.add({ p50: slowest("p50Ms"), p99: slowest("p99Ms"), "p99.9": slowest("p999Ms") });
}
