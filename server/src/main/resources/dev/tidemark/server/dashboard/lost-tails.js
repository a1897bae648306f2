// Records that a failover lost: their tile on the overview, their list, and the records of one.

import { request } from "./api.js";
import { replayForm } from "./changes.js";
import { badge, button, dateTime, h, number, plural, render } from "./dom.js";
import { paced, poll } from "./poll.js";
import { currentDiagnosis } from "./problems.js";
import { RecordList } from "./record-list.js";
import { changeQuery, currentRoute, link } from "./router.js";
import { card, filterBox, heading, live, liveData, pager, table, tile } from "./widgets.js";

/** A listing makes every broker look into each of its partitions' directories. */
const POLL_MS = 10_000;
const TILE_POLL_MS = 30_000;
const TILE_CHECK_MS = 1000;
const ID = /^(\d+):([\w.-]+)-(\d+):(\d+-\d+)$/;
const STATES = { EXACT: "Exact", UNCONFIRMED: "Unconfirmed", GONE: "Gone" };
const TITLES = ["Lost tail", "State", "Lost by", "#Offsets", "#Records", "#Once committed", "#Noted"];

/** Counts rarely, but at once when a finding comes or goes. @param {AbortSignal} signal */
export function lostTailTile(signal) {
  const element = h("div.contents");
  /** @param {string} value */
  const show = (value, tone = "", note = "") =>
    render(element, tile(link("Lost tails", ["lost-tails"]), value, tone, note));
  let countedFor = "";
  let dueMs = 0;
  show("–");
  poll(signal, async () => {
    const causes = (currentDiagnosis()?.findings ?? []).map(({ check, subject }) => check + subject).join();
    if (causes === countedFor && Date.now() < dueMs) return TILE_CHECK_MS;
    try {
      /** @type {Envelope & {data: PageData["lost-tails"]}} */
      const { data, gaps, partitions } = await request("api/lost-tails");
      const { total, rows } = data.tails;
      const tone = rows.some(({ entry }) => entry.endOffset > entry.startOffset) ? "bad" : total ? "warn" : "";
      const isUnconfirmed = total > 0 && rows.every(({ entry }) => entry.state === "UNCONFIRMED");
      show(number(total), tone, isUnconfirmed ? "unconfirmed" : gaps.length ? "incomplete" : "");
      countedFor = causes;
      dueMs = Date.now() + paced(gaps.length || total ? POLL_MS : TILE_POLL_MS, partitions);
    } catch {
      show("–", "", "unknown");
    }
    return TILE_CHECK_MS;
  });
  return element;
}

/** @type {View} */
export const lostTailsPage = (signal) => [
  heading("Lost tails", filterBox("lost tails")),
  h("small", "Records that one leader had and the next one lacks. A tail is unconfirmed until the old leader returns."),
  liveData(signal, "lost-tails", list, { intervalMs: () => POLL_MS }),
];

/** @param {PageData["lost-tails"]} listing */
const list = ({ tails, folded }) => [
  card(
    "",
    table(TITLES, tails.rows.map(row), "No lost tails to show."),
    folded > 0 &&
      link(`${plural(folded, "tail")} of internal topics with no known loss`, ["lost-tails"], { filter: "__" }),
    pager(tails, "lost tails"),
  ),
];

/** @param {LostTail} tail */
function row({ id, entry }) {
  const { state, ofBroker, startOffset, endOffset, records, committedRecords, atMs } = entry;
  const exact = state === "EXACT";
  const atLeast = endOffset > startOffset ? `at least ${number(endOffset - startOffset)}` : "unknown";
  return [
    exact ? link(id, ["lost-tails", id]) : id,
    badge(STATES[state], state === "UNCONFIRMED" ? "warn" : "bad"),
    `Broker ${ofBroker}`,
    exact ? `${number(startOffset)} to ${number(endOffset - 1)}` : `from ${number(startOffset)}`,
    exact ? number(records) : atLeast,
    exact ? number(committedRecords) : "–",
    h("time", dateTime(atMs)),
  ];
}

/** @type {View} */
export function lostTailPage(signal, id) {
  const list = new RecordList(partsOf(id).topic, { isInLog: false });
  return [
    heading(`Lost tail ${id}`),
    replayForm(partsOf(id)),
    live(signal, async () => ({ content: await detail(id, list), intervalMs: Infinity })),
    card("", list.element),
  ];
}

/** @param {string} id */
function partsOf(id) {
  const [, broker, topic, partition, name] = ID.exec(id) ?? [];
  return { broker, topic, partition, name };
}

/** @param {string} id @param {RecordList} list */
async function detail(id, list) {
  /** @type {Envelope & {data: PageData["lost-tails"]}} */
  const { data, gaps } = await request("api/lost-tails", { filter: id });
  const tail = data.tails.rows.find((one) => one.id === id);
  if (!tail) return [h("p.notice.bad", `No broker lists this lost tail. ${gaps.join(" ")}`)];

  const offset = Number(currentRoute().query.offset ?? 0);
  /** @type {Pick<RecordPage, "records" | "nextOffset">} */
  const { records, nextOffset } = await request("api/lost-records", { ...partsOf(id), offset, encoding: "schema" });
  const partition = Number(partsOf(id).partition);
  list.show(
    records.map((record) => ({ ...record, partition })),
    "No records were kept from here on.",
  );
  return [
    card(
      "",
      table(TITLES, [row(tail)]),
      tail.entry.keptBytes < tail.entry.bytes &&
        h("p.warn", "Only the first records were kept; see tidemark.lost.tail.max.bytes."),
      h("small", "A producer may have sent some of these again. This command marks those of idempotent producers:"),
      h("pre", `tidemark lost-tail show ${id}`),
    ),
    h(
      "div.row",
      h("h2", "Lost records"),
      button("First", () => changeQuery({ offset: "" }), { disabled: offset === 0 }),
      button("Next", () => changeQuery({ offset: nextOffset }), {
        disabled: nextOffset <= offset || nextOffset >= tail.entry.endOffset,
      }),
    ),
  ];
}
