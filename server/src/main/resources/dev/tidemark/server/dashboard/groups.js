// The list of groups, and one group's members and lag.

import { resetForm } from "./changes.js";
import { badge, button, h, number, plural } from "./dom.js";
import { changeQuery, currentRoute, link } from "./router.js";
import { card, filterBox, heading, known, liveData, pager, some, table, tile } from "./widgets.js";

const POLL_MS = 5000;
/** Sorting by lag reads the offsets of every group, not only of those on the page. */
const BY_LAG_POLL_MS = 30_000;

const isByLag = () => currentRoute().query.sort === "lag";

/** @type {View} */
export const groupsPage = (signal) => [
  heading("Groups", filterBox("groups")),
  liveData(signal, "group-list", list, { intervalMs: () => (isByLag() ? BY_LAG_POLL_MS : POLL_MS) }),
];

/** @param {PageData["group-list"]} page */
function list(page) {
  const rows = page.rows.map(({ id, protocol, state, topics, members, lag }) => [
    link(id || "(empty id)", ["groups", id]),
    protocol ?? "–",
    badge(state, state === "Stable" ? "good" : "muted"),
    some(topics) || "–",
    known(members),
    known(lag),
  ]);
  const other = isByLag() ? "name" : "lag";
  return [
    card(
      "",
      h(
        "div.row",
        h("small", plural(page.total, "group")),
        button(`Sort by ${other}`, () => changeQuery({ sort: other, page: "" })),
      ),
      table(["Group", "Protocol", "State", "Topics", "#Members", "#Lag"], rows, "No groups to show."),
      pager(page, "groups"),
    ),
  ];
}

/** @type {View} */
export const groupPage = (signal, id) => [
  heading(id),
  resetForm(id),
  liveData(signal, "group", detail, { query: () => ({ ...currentRoute().query, id }) }),
];

/** @param {PageData["group"]} group */
function detail({ state, protocol, coordinator, lag, members, partitions }) {
  const lags = partitions.rows.map(({ topic, partition, committed, endOffset, lag, memberId }) => [
    link(`${topic}-${partition}`, ["topics", topic], { partition, offset: committed ?? 0 }),
    committed === null ? badge("No commit", "muted") : number(committed),
    known(endOffset),
    known(lag),
    memberId ? h("code", memberId) : "–",
  ]);
  const position = protocol === "share" ? "#Start offset" : "#Committed";
  const clients = members.rows.map((one) => [h("code", one.id), one.clientId, one.host, number(one.partitions)]);
  return [
    h(
      "div.tiles",
      tile("Lag", known(lag)),
      tile("State", state),
      tile("Members", number(members.total), "", `${protocol} protocol`),
      tile("Coordinator", `Broker ${coordinator}`),
    ),
    card(
      "Lag per partition",
      table(["Partition", position, "#High watermark", "#Lag", "Member"], lags, "No partitions to show."),
      pager(partitions, "partitions"),
    ),
    card(
      "Members",
      table(["Member", "Client id", "Host", "#Partitions"], clients, "No members to show."),
      pager(members, "members", "member-page"),
    ),
  ];
}
