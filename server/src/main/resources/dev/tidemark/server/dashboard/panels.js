// Contract warnings, the timeline and consumer groups.

import { badge, byId, h, number, render, time } from "./dom.js";

const KINDS = {
  ELECTION: ["Election", "accent"],
  UNCLEAN_ELECTION: ["Unclean", "bad"],
  NO_LEADER: ["No leader", "warn"],
  ISR_SHRINK: ["ISR", "warn"],
  ISR_EXPAND: ["ISR", "good"],
  TRUNCATION: ["Lost tail", "bad"],
};
const MERGE_WITHIN_MS = 1000;
const MAX_NAMES = 3;

/** @param {Cluster} cluster */
export function showWarnings({ warnings, totals }) {
  const more = totals.warnings - warnings.length;
  const items = warnings.map(({ severity, subject, problem, remedy, command }) =>
    h(
      "div.item",
      h("div.row", h("h3", subject), severity === "CRITICAL" ? badge("Critical", "bad") : badge("Warning", "warn")),
      h("p", `${problem} ${remedy}`),
      h("pre", command),
    ),
  );
  render(
    byId("warnings"),
    h("div.scroll", ...items),
    !items.length && h("small", "No topic has a weak contract."),
    more > 0 && h("small", `${number(more)} more; run tidemark doctor.`),
  );
}

/**
 * One failure changes many partitions in the same way; those events share an entry.
 * @param {ReplicationEvent[]} events oldest first
 * @param {string} filter
 */
export function showTimeline(events, filter) {
  /** @type {(ReplicationEvent & {names: string[]})[]} */
  const entries = [];
  for (const event of events) {
    const name = `${event.topic}-${event.partition}`;
    if (!name.includes(filter)) continue;
    const same = entries.find(
      (entry) =>
        entry.description === event.description &&
        event.timestampMs - entry.timestampMs < MERGE_WITHIN_MS &&
        !entry.names.includes(name),
    );
    if (same) same.names.push(name);
    else entries.unshift({ ...event, names: [name] });
  }
  const items = entries.map(({ kind, description, timestampMs, leaderEpoch, names }) =>
    h(
      "div.item",
      h("div.row", h("span", description), badge(KINDS[kind][0], KINDS[kind][1])),
      h("small", `${time(timestampMs)} · ${some(names)}`, names.length === 1 && ` · epoch ${leaderEpoch}`),
    ),
  );
  render(byId("timeline"), ...items, !items.length && h("small", "No recent elections, ISR changes or truncations."));
}

/** @param {Group[]} groups */
export function showGroups(groups) {
  const items = groups
    .sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0))
    .map(({ id, state, topics, lag }) =>
      h(
        "div.item",
        h("div.row", h("h3", id), h("span", `lag ${lag === null ? "unknown" : number(lag)}`)),
        h("small", `${state} · ${some(topics) || "no committed offsets"}`),
      ),
    );
  render(byId("groups"), ...items, !items.length && h("small", "No coordinator reports a group."));
}

/** @param {string[]} names */
function some(names) {
  return names.slice(0, MAX_NAMES).join(", ") + (names.length > MAX_NAMES ? " and others" : "");
}
