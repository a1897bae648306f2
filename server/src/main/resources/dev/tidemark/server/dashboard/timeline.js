// Recent elections, ISR changes and truncations.

import { badge, dateTime, h } from "./dom.js";
import { some } from "./widgets.js";

const KINDS = {
  ELECTION: ["Election", "accent"],
  UNCLEAN_ELECTION: ["Unclean", "bad"],
  NO_LEADER: ["No leader", "warn"],
  ISR_SHRINK: ["ISR", "warn"],
  ISR_EXPAND: ["ISR", "good"],
  TRUNCATION: ["Lost tail", "bad"],
};
const MERGE_WITHIN_MS = 1000;

/**
 * One failure changes many partitions in the same way; those events share an entry.
 * @param {ReplicationEvent[]} events oldest first
 */
export function timeline(events) {
  /** @type {(ReplicationEvent & {names: string[]})[]} */
  const entries = [];
  for (const event of events) {
    const name = `${event.topic}-${event.partition}`;
    const same = entries.find(
      (entry) =>
        entry.description === event.description &&
        event.timestampMs - entry.timestampMs < MERGE_WITHIN_MS &&
        !entry.names.includes(name),
    );
    if (same) same.names[name.startsWith("__") ? "push" : "unshift"](name);
    else entries.unshift({ ...event, names: [name] });
  }
  const items = entries.map(({ kind, description, timestampMs, leaderEpoch, names }) =>
    h(
      "div.item",
      h("div.row", h("span", description), badge(KINDS[kind][0], KINDS[kind][1])),
      h("small", `${dateTime(timestampMs)} · ${some(names)}`, names.length === 1 && ` · epoch ${leaderEpoch}`),
    ),
  );
  return items.length ? items : [h("small", "No recent elections, ISR changes or truncations.")];
}
