// The replicas that are moving between brokers.

import { bytes, h, plural } from "./dom.js";
import { link } from "./router.js";
import { card, heading, liveData, pager, table } from "./widgets.js";

/** @type {View} */
export const movesPage = (signal) => [heading("Moves"), liveData(signal, "moves", list)];

/** @param {PageData["moves"]} data */
function list({ moves, bytesLeft }) {
  const rows = moves.rows.map((move) => [
    link(`${move.topic}-${move.partition}`, ["topics", move.topic, "details"]),
    move.adding.join(", ") || "–",
    move.removing.join(", ") || "–",
    move.bytesLeft === null ? "unknown" : bytes(move.bytesLeft),
  ]);
  return [
    card(
      "",
      moves.total > 0 && h("small", `${plural(moves.total, "partition")} and ${bytes(bytesLeft)} left`),
      table(["Partition", "To brokers", "From brokers", "#Left to copy"], rows, "No replicas are being moved."),
      pager(moves, "moves"),
    ),
  ];
}
