// The list of topics, and one topic's partitions, contract and configs.

import { fetchState } from "./api.js";
import { configForm, createTopicForm } from "./changes.js";
import { badge, bytes, h, number, set } from "./dom.js";
import { partitionBars } from "./partitions.js";
import { paced } from "./poll.js";
import { currentRoute, link } from "./router.js";
import { session } from "./session.js";
import { card, filterBox, heading, known, live, liveData, pager, table, tile } from "./widgets.js";

const BARS_POLL_MS = 1000;
const DETAIL_POLL_MS = 10_000;

/** @type {View} */
export const topicsPage = (signal) => [
  heading("Topics", filterBox("topics")),
  createTopicForm(),
  liveData(signal, "topics", (page, { stale }) => [
    card(
      "",
      table(
        [
          "Topic",
          "State",
          "Commit",
          "#Partitions",
          "#Replicas",
          "#Min ISR",
          ...(session.cluster ? ["#Size of all replicas"] : []),
        ],
        page.rows.map((topic) => row(topic, stale)),
        session.cluster || currentRoute().query.filter
          ? "No topics to show."
          : "No topics to show. You see those that you have an ACL for.",
      ),
      pager(page, "topics"),
    ),
  ]),
];

/** @param {Topic} topic @param {boolean} stale */
function row(topic, stale) {
  const { counts, rules, sizeBytes } = topic;
  return [
    h("span", link(counts.name, ["topics", counts.name]), counts.internal && h("small", " internal")),
    stale ? badge("Unknown", "warn") : state(topic),
    rules?.slack ? badge(commitRule(topic), "accent") : commitRule(topic),
    number(counts.partitions),
    number(counts.replicationFactor),
    known(rules?.minIsr ?? null),
    ...(session.cluster ? [bytes(sizeBytes ?? 0)] : []),
  ];
}

/** @param {Topic} topic */
function state({ counts: { offline, underReplicated } }) {
  if (offline) return badge(`${number(offline)} offline`, "bad");
  return underReplicated ? badge(`${number(underReplicated)} under-replicated`, "warn") : badge("Full ISR", "good");
}

/** The name that `topic create --commit` uses. @param {Topic} topic */
function commitRule({ rules, counts: { replicationFactor } }) {
  if (!rules) return "–";
  if (!rules.slack) return "isr";
  const copies = replicationFactor - rules.slack;
  return copies === Math.floor(replicationFactor / 2) + 1 ? "majority" : `any:${copies - 1}`;
}

/** The title and the tabs of a topic's pages. @param {string} name @param {string} open @param {...Child} tools */
export function topicHeading(name, open, ...tools) {
  const tabs = [link("Records", ["topics", name]), link("Partitions and configs", ["topics", name, "details"])];
  for (const tab of tabs) tab.ariaCurrent = tab.textContent === open ? "page" : null;
  return [heading(name, ...tools), set(h("nav.subtabs", ...tabs), { "aria-label": "Pages of this topic" })];
}

/** @type {View} */
export function topicPage(signal, name) {
  const form = configForm(name);
  form.hidden = true;
  /** @param {PageData["topic"]} data */
  const draw = (data) => {
    form.hidden = !data.mayConfigure;
    return detail(data);
  };
  const query = () => ({ name, page: currentRoute().query.page ?? 0 });
  return [
    ...topicHeading(name, "Partitions and configs"),
    form,
    liveData(signal, "topic", draw, { query: () => ({ name }), intervalMs: () => DETAIL_POLL_MS }),
    session.cluster
      ? live(signal, async () => {
          const state = await fetchState({ topic: name, page: query().page });
          return {
            content: [state.cluster.partitions.length > 0 && card("Partitions", ...partitionBars(state))],
            intervalMs: paced(BARS_POLL_MS, state.cluster.totals.partitions),
          };
        })
      : liveData(signal, "topic-partitions", (page) => [partitionTable(name, page)], { query }),
  ];
}

/** @param {string} topic @param {PageData["topic-partitions"]} page */
function partitionTable(topic, page) {
  const rows = page.rows.map(({ facts: { partition, leader, replicas, isr }, logStartOffset, highWatermark }) => [
    link(`${topic}-${partition}`, ["topics", topic], { partition }),
    leader < 0 ? badge("No leader", "bad") : `Broker ${leader}`,
    replicas.join(", "),
    isr.join(", ") || "empty",
    known(logStartOffset),
    known(highWatermark),
  ]);
  const titles = ["Partition", "Leader", "Replicas", "ISR", "#Log start", "#High watermark"];
  return card("Partitions", table(titles, rows), pager(page, "partitions"));
}

/** @param {PageData["topic"]} detail */
function detail({ topic, contract, configs, retention }) {
  const tiles = h(
    "div.tiles",
    tile("Partitions", number(topic.counts.partitions)),
    tile("Replicas", number(topic.counts.replicationFactor)),
    tile("Min ISR", known(topic.rules?.minIsr ?? null)),
    tile("Commit", commitRule(topic)),
    topic.sizeBytes !== null && tile("Size of all replicas", bytes(topic.sizeBytes)),
  );
  if (!contract || !configs)
    return [tiles, h("p.notice.muted", "The contract and configs need DescribeConfigs permission on this topic.")];
  const promises = Object.entries({
    "acks=all": contract.durability.at(-1),
    Ordering: contract.ordering,
    Freshness: contract.freshness,
    "Single writer": contract.singleWriter,
    "Without a quorum": contract.withoutQuorum,
  }).flatMap(([title, promise]) => [h("dt.muted", title), h("dd", promise?.statement)]);
  const warnings = contract.warnings
    .filter(({ severity }) => severity !== "INFO")
    .map(({ problem }) => h("p.warn", problem));
  const { exception } = contract.withoutQuorum;
  const overrides = Object.entries(configs).map(([key, value]) => `${key}=${value}`);
  return [
    tiles,
    h(
      "div.cards",
      card("Contract", h("dl", ...promises), exception && h("p.muted", exception), ...warnings),
      card(
        "Configs",
        h("p", retention),
        overrides.length ? h("pre", overrides.join("\n")) : h("p.muted", "All are the brokers' defaults."),
      ),
    ),
  ];
}
