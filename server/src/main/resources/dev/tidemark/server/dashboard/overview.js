// The first page: totals, brokers, charts, the worst partitions, the timeline and the tours.

import { fetchState } from "./api.js";
import { brokerCard, isUp } from "./brokers.js";
import { addSample } from "./charts.js";
import { badge, byId, bytes, h, messageOf, number, plural, render } from "./dom.js";
import { showTours } from "./guide.js";
import { lostTailTile } from "./lost-tails.js";
import { partitionBars } from "./partitions.js";
import { paced, poll } from "./poll.js";
import { currentRoute, link } from "./router.js";
import { timeline } from "./timeline.js";
import { filterBox, tile } from "./widgets.js";

const POLL_MS = 1000;
const PARTITIONS = 4;

/** Its elements are in index.html, so that the charts and a tour outlast a visit to another page. @type {View} */
export function overviewPage(signal) {
  const failure = h("p.notice.bad");
  const overview = byId("overview");
  overview.ariaBusy = "true";
  byId("filter").replaceChildren(filterBox("partitions"));
  byId("lost-tile").replaceChildren(lostTailTile(signal));
  poll(signal, async () => {
    const { filter = "", page = 0 } = currentRoute().query;
    try {
      const state = await fetchState({ filter, page, size: PARTITIONS });
      show(state, filter);
      render(failure);
      return paced(POLL_MS, state.cluster.totals.partitions);
    } catch (error) {
      render(failure, `${messageOf(error)} What follows is out of date.`);
      addSample([]);
      return POLL_MS;
    } finally {
      overview.classList.toggle("stale", failure.hasChildNodes());
      overview.ariaBusy = null;
    }
  });
  return [h("h1.unseen", "Overview"), failure];
}

/** @param {State} state @param {string} filter */
function show(state, filter) {
  const { cluster } = state;
  const empty = filter
    ? "No partition matches the filter."
    : "No topics yet. Create one with: tidemark topic create NAME";
  render(byId("totals"), ...totals(cluster));
  render(byId("brokers"), ...cluster.brokers.map((broker) => brokerCard(broker, state)));
  render(byId("partitions"), ...(cluster.partitions.length ? partitionBars(state) : [h("p.muted", empty)]));
  render(byId("internal"), !filter && cluster.internal.topics > 0 && internalRow(cluster.internal));
  render(
    byId("timeline"),
    ...timeline(cluster.events.filter((one) => `${one.topic}-${one.partition}`.includes(filter))),
  );
  showTours(state);
  addSample(cluster.brokers);
}

/** @param {Cluster} cluster */
function totals({ brokerId, brokers, users, internal }) {
  const stale = brokers.some((broker) => broker.id === brokerId && broker.state === "NO_LEASE");
  const up = brokers.filter(isUp).length;
  const written = brokers.reduce((sum, broker) => sum + (broker.summary?.writeRate.bytesPerSecond ?? 0), 0);
  /** @param {string} label @param {"offline" | "underReplicated"} field @param {string} tone */
  const troubled = (label, field, tone) =>
    tile(
      label,
      number(users[field]),
      users[field] ? tone : "",
      internal[field] > 0 && `and ${number(internal[field])} internal`,
    );
  return [
    tile(link("Brokers serving", ["nodes"]), `${up} of ${brokers.length}`, up < brokers.length ? "bad" : ""),
    tile(link("Topics", ["topics"]), number(users.topics), "", plural(users.partitions, "partition")),
    tile("Writes", `${bytes(written)}/s`),
    troubled("Offline", "offline", "bad"),
    stale
      ? tile("Under-replicated", "–", "", "metadata may be old")
      : troubled("Under-replicated", "underReplicated", "warn"),
  ];
}

/** @param {Tally} internal */
function internalRow({ partitions, offline, underReplicated }) {
  return h(
    "div.item",
    h(
      "div.row",
      link(plural(partitions, "internal partition"), ["topics"], { filter: "__" }),
      offline > 0 && badge(`${number(offline)} offline`, "bad"),
      underReplicated > 0 && badge(`${number(underReplicated)} under-replicated`, "warn"),
    ),
  );
}
