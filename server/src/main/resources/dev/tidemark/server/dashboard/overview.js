// The cluster's health, its totals and one card per broker.

import { act } from "./api.js";
import { badge, button, byId, bytes, h, number, render, set } from "./dom.js";

const STATES = {
  SERVING: ["Serving", "good"],
  NO_LEASE: ["No lease", "bad"],
  NOT_RESPONDING: ["Not responding", "bad"],
  FENCED: ["Fenced", "bad"],
  OLDER_RELEASE: ["Older release", "muted"],
};

/** @param {State} state */
export function showOverview({ cluster, controls }) {
  const { brokers, totals } = cluster;
  const up = brokers.filter((broker) => STATES[broker.state][1] !== "bad").length;
  const written = brokers.reduce((sum, broker) => sum + (broker.summary?.writeRate.bytesPerSecond ?? 0), 0);
  render(byId("status"), h("small", `Live from broker ${cluster.brokerId} `), health(cluster, up));
  render(
    byId("totals"),
    tile("Brokers up", `${up} of ${brokers.length}`, up < brokers.length ? "bad" : ""),
    tile("Topics", number(totals.topics)),
    tile("Partitions", number(totals.partitions)),
    tile("Under-replicated", number(totals.underReplicated), totals.underReplicated ? "warn" : ""),
    tile("Offline", number(totals.offline), totals.offline ? "bad" : ""),
    tile("Writes", `${bytes(written)}/s`),
  );
  render(
    byId("brokers"),
    ...brokers.map((broker) => card(broker, controls === "enabled" && broker.id !== cluster.brokerId)),
  );
}

/** @param {Cluster} cluster @param {number} up */
function health({ brokers, brokerId, totals, warnings }, up) {
  if (brokers.some((broker) => broker.id === brokerId && broker.state === "NO_LEASE")) {
    return badge("No controller: metadata may be old", "bad");
  }
  if (warnings[0]?.severity === "CRITICAL") return badge("Writes are failing", "bad");
  if (up < brokers.length || totals.underReplicated) return badge("Degraded", "warn");
  return brokers.some((broker) => broker.summary?.lagging.length)
    ? badge("Followers lag", "warn")
    : badge("Healthy", "good");
}

/** @param {string} label @param {string} value */
function tile(label, value, tone = "") {
  return h("div.card", h("small", label), h(`p.figure.${tone}`, value));
}

/** @param {Broker} broker @param {boolean} controllable */
function card({ id, state, address, rack, leaders }, controllable) {
  const [text, tone] = STATES[state];
  const action = state === "FENCED" || state === "NOT_RESPONDING" ? "Restart" : "Kill";
  const details = [address, rack && `rack ${rack}`, `leads ${number(leaders)}`].filter(Boolean).join(" · ");
  const content = h(
    "div.row",
    h("div", h("h2", `Broker ${id}`), h("small", details)),
    badge(text, tone),
    controllable && button(action, () => act(action.toLowerCase(), { broker: id }), { about: `broker ${id}` }),
  );
  return set(h("div.card", content), { "data-key": `broker-${id}` });
}
