// The links to source clusters, and the mirrors of one.

import { badge, bytes, duration, h, number } from "./dom.js";
import { currentRoute, link } from "./router.js";
import { card, filterBox, heading, known, liveData, pager, table, tile } from "./widgets.js";

/** Any other state is a problem. */
const TONES = new Map([
  ["caught-up", "good"],
  ["copying", "accent"],
  ["paused", "warn"],
  ["sync-problem", "warn"],
  ["no-mirrors", "muted"],
]);

/** @param {string} state */
const stateBadge = (state) => badge(state, TONES.get(state) ?? "bad");

/** @param {number | null} ms */
const age = (ms) => (ms === null ? "–" : `${number(ms / 1000)} s`);

/** @param {Link} one */
const copied = ({ percentCopied }) => (percentCopied === null ? "–" : `${number(percentCopied)}%`);

/** @param {Link} one */
const catchUp = ({ catchUpSeconds }) => (catchUpSeconds ? duration(catchUpSeconds * 1000) : "–");

/** @type {View} */
export const linksPage = (signal) => [
  heading("Links"),
  liveData(signal, "links", (page) => [
    card(
      "",
      table(
        ["Link", "State", "#Partitions", "#Lag", "#Lag in offsets", "#Copied", "#Catches up in"],
        page.rows.map(linkRow),
        "This cluster follows no other. See tidemark link create --help.",
      ),
      pager(page, "links"),
    ),
  ]),
];

/** @param {Link} one */
const linkRow = (one) => [
  link(one.name, ["links", one.name]),
  stateBadge(one.state),
  number(one.partitions),
  age(one.lagMs),
  known(one.lagOffsets),
  copied(one),
  catchUp(one),
];

/** @type {View} */
export const linkPage = (signal, name) => [
  heading(name, filterBox("mirrors")),
  liveData(signal, "link", detail, { query: () => ({ ...currentRoute().query, name }) }),
];

/** @param {PageData["link"]} data */
const detail = ({ link: one, config, problems, offsetsAgeMs, partitions }) => [
  h(
    "section.tiles",
    tile("Lag", age(one.lagMs), "", "of the slowest mirror"),
    tile("Lag in offsets", known(one.lagOffsets)),
    tile("Copied", copied(one)),
    tile("Catches up in", catchUp(one), "", one.state === "copying" && !one.catchUpSeconds && "no shrinking lag seen"),
    config.groups && tile("Age of group offsets", age(offsetsAgeMs)),
  ),
  ...problems.map((text) => h("p.notice.warn", text)),
  card(
    h("span", "Mirrors ", stateBadge(one.state)),
    table(
      ["Partition", "State", "#End", "#Source end", "#Lag in offsets", "#Lag"],
      partitions.rows.map(mirrorRow),
      "No mirrors to show.",
    ),
    pager(partitions, "mirrors"),
  ),
  card(
    "Settings",
    table(
      ["Source cluster", "Topics", "Groups", "#Rate per broker"],
      [[config.clusterId, config.topics || "–", config.groups || "–", rate(config.bytesPerSecond)]],
    ),
  ),
];

/** @param {number} limit */
const rate = (limit) => (limit > Number.MAX_SAFE_INTEGER ? "unlimited" : `${bytes(limit)}/s`);

/** @param {Mirror} mirror */
const mirrorRow = ({ topic, partition, state, problem, highWatermark, sourceHighWatermark, lagOffsets, lagMs }) => [
  link(`${topic}-${partition}`, ["topics", topic, "details"]),
  h("span", stateBadge(state), problem && h("small", ` ${problem}`)),
  known(highWatermark),
  known(sourceHighWatermark),
  known(lagOffsets),
  age(lagMs),
];
