// Brokers and controllers: their state, releases, disks and the metadata quorum.

import { fetchState } from "./api.js";
import { brokerCard } from "./brokers.js";
import { badge, bytes, duration, h, number, set } from "./dom.js";
import { paced } from "./poll.js";
import { card, heading, known, live, liveData, table } from "./widgets.js";

const POLL_MS = 2000;

/** @type {View} */
export const nodesPage = (signal) => [
  heading("Brokers and controllers"),
  live(signal, async () => {
    const state = await fetchState({ size: 1 });
    return {
      content: [h("div.cards", ...state.cluster.brokers.map((broker) => brokerCard(broker, state)))],
      intervalMs: paced(POLL_MS, state.cluster.totals.partitions),
    };
  }),
  liveData(signal, "nodes", (nodes) => [quorumCard(nodes), disksCard(nodes)]),
];

/** @param {PageData["nodes"]} nodes */
function quorumCard({ reports, controllers, quorum }) {
  const members = new Map(quorum?.members.map((member) => [member.id, member]));
  const ids = new Set([...(quorum ? members.keys() : controllers), ...Object.keys(reports).map(Number)]);
  /** @param {number} id */
  const role = (id) => {
    if (!quorum) return controllers.includes(id) ? "Voter" : "Observer";
    if (id === quorum.leaderId) return badge("Active controller", "accent");
    return members.get(id)?.voter ? "Voter" : "Observer";
  };
  const rows = [...ids].map((id) => {
    const { lagOffsets = null, lagMs = null } = members.get(id) ?? {};
    return [
      `Node ${id}`,
      role(id),
      reports[id]?.version ?? badge("Unreachable", "bad"),
      known(lagOffsets),
      lagMs === null ? "–" : `${duration(lagMs)} ago`,
    ];
  });
  return card(
    "Metadata quorum",
    quorum
      ? h("small", `Epoch ${quorum.leaderEpoch} · high watermark ${number(quorum.highWatermark)}`)
      : h("p.bad", "No active controller responds."),
    table(["Node", "Role", "Version", "#Quorum lag", "#Caught up"], rows),
  );
}

/** @param {PageData["nodes"]} nodes */
function disksCard({ reports }) {
  const rows = Object.entries(reports).flatMap(([id, { logDirs }]) =>
    logDirs.map(({ path, online, totalBytes, usableBytes }) => {
      const name = h("span", `Broker ${id} `, h("code.muted", path));
      if (!online || totalBytes <= 0) return [name, online ? "–" : badge("Offline", "bad"), "–", "–"];
      const percent = Math.floor(100 * (1 - usableBytes / totalBytes));
      const bar = h("div.bar.usage", set(h("i.committed"), { style: `width:${percent}%` }));
      return [name, h("div.actions", bar, `${percent}%`), bytes(usableBytes), bytes(totalBytes)];
    }),
  );
  return card("Disks", table(["Log directory", "Used", "#Free", "#Capacity"], rows, "No broker reports its disks."));
}
