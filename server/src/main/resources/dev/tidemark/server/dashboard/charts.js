// The last five minutes of writes, lag and latency. The history lives in the page, so an unwatched broker keeps none.

import { byId, compact, time } from "./dom.js";

const WINDOW_SECONDS = 300;
const MIN_SECONDS = 30;
const GAP_SECONDS = 10;
const HEIGHT = 120;
const COLORS = ["#1596ad", "#9470e0", "#e08a14", "#3aa665", "#dd5a86", "#4d86e8"];

/** @param {string} name */
const themed = (name) => () => getComputedStyle(document.body).getPropertyValue(name);

class Chart {
  /** @type {{seconds: number, values: Record<string, number | undefined>}[]} */
  samples = [];

  /** @param {string} id */
  constructor(id) {
    const parent = byId(id);
    const axis = { stroke: themed("--muted"), font: "11px system-ui", ticks: { show: false } };
    this.plot = new uPlot(
      {
        width: parent.clientWidth,
        height: HEIGHT,
        padding: [8, 26, 0, 0],
        series: [{}],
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
            size: 40,
            space: 22,
            grid: { stroke: themed("--line"), width: 1 },
            values: (_plot, ticks) => ticks.map((tick) => compact(tick)),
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
    const stroke = COLORS[(this.plot.series.length - 1) % COLORS.length];
    this.plot.addSeries({
      label,
      stroke,
      fill: `${stroke}18`,
      width: 2,
      points: { show: false },
      value: (_plot, hovered, _series, index) => {
        const value = index == null ? this.samples.at(-1)?.values[label] : hovered;
        return value == null ? "–" : compact(value);
      },
    });
  }
}

const writes = new Chart("writes");
const lag = new Chart("lag");
const latency = new Chart("latency");

/** @param {Broker[]} brokers */
export function addSample(brokers) {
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
