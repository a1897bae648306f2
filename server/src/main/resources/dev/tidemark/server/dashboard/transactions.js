// The transactional ids that the coordinators know.

import { badge, duration, h } from "./dom.js";
import { link } from "./router.js";
import { session } from "./session.js";
import { card, filterBox, heading, liveData, pager, some, table } from "./widgets.js";

const TITLES = [
  "Transactional id",
  "State",
  "Partitions",
  "#Open for",
  "#Timeout",
  "#Producer id",
  "#Epoch",
  "#Coordinator",
];

/** @type {View} */
export const transactionsPage = (signal) => [
  heading("Transactions", filterBox("transactions")),
  liveData(signal, "transactions", (page) => [
    card("", table(TITLES, page.rows.map(row), "No transactional ids to show."), pager(page, "transactions")),
    session.cluster &&
      h(
        "small",
        "Hanging transactions do not appear here. They are listed under ",
        link("problems", ["problems"]),
        ".",
      ),
  ]),
];

/** @param {Transaction} transaction */
const row = ({ id, state, partitions, openMs, timeoutMs, producerId, producerEpoch, coordinator }) => [
  id,
  badge(state, openMs === null ? "muted" : "accent"),
  some(partitions) || "–",
  openMs === null ? "–" : duration(openMs),
  duration(timeoutMs),
  String(producerId),
  String(producerEpoch),
  `Broker ${coordinator}`,
];
