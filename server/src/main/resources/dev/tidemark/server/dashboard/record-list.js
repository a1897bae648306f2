// Shows records, one line each, which opens to the whole record.

import { request } from "./api.js";
import { badge, button, dateTime, h, number, set, toast } from "./dom.js";
import { schemaNote } from "./record-schema.js";
import { formatted, marked, preview } from "./record-text.js";
import { link } from "./router.js";
import { typeName } from "./schema-text.js";

const MAX_CHARACTERS = 20_000;
const MAX_HEADERS = 40;
const TRANSACTIONS = {
  ABORTED: ["Aborted", "bad", "Its transaction was aborted, so consumers with read_committed skip it."],
  PENDING: ["Pending", "warn", "When it was read, its transaction or an earlier one was still open."],
};

export class RecordList {
  #rows = h("div");
  #empty = h("p.empty");
  /** @type {Map<LogRecord, HTMLElement>} */
  #shown = new Map();

  /** @param {string} topic @param {{isInLog: boolean, producer?: import("./produce.js").ProduceForm}} options */
  constructor(topic, { isInLog, producer }) {
    this.isInLog = isInLog;
    this.producer = producer;
    this.topic = topic;
    const titles = ["Timestamp", "Partition", "Offset", "Key", "Value"].map((title) => h("small", title));
    this.element = h(
      "div.records.is-empty",
      set(h("div.line.titles", ...titles), { "aria-hidden": "true" }),
      this.#rows,
      this.#empty,
    );
  }

  /**
   * A record that stays keeps its element, and so stays open, focused and selected.
   * @param {LogRecord[]} records @param {string} empty @param {string} search
   */
  show(records, empty, search = "") {
    const rows = new Map(records.map((record) => [record, this.#shown.get(record) ?? this.#row(record, search)]));
    for (const [record, row] of this.#shown) if (!rows.has(record)) row.remove();
    let next = this.#rows.firstChild;
    for (const row of rows.values()) {
      if (row === next) next = row.nextSibling;
      else this.#rows.insertBefore(row, next);
    }
    this.#shown = rows;
    this.#empty.textContent = records.length ? "" : empty;
    this.element.classList.toggle("is-empty", !records.length);
  }

  /** @param {LogRecord} record @param {string} search */
  #row(record, search) {
    const { partition = 0, offset, timestamp, headers, problem, transaction } = record;
    const [state, tone] = transaction ? TRANSACTIONS[transaction] : [];
    const summary = h(
      "summary.line",
      h("time", dateTime(timestamp)),
      h("span.partition-number", number(partition)),
      h("span.offset", number(offset)),
      h("span.key", ...(problem ? [] : line(record, "key", search))),
      h(
        "span.value",
        state && badge(state, tone ?? ""),
        ...(problem ? [badge("Unreadable", "bad"), h("code", problem)] : line(record, "value", search)),
        headers.length > 0 && h("small", headers.length === 1 ? "1 header" : `${number(headers.length)} headers`),
      ),
    );
    const row = set(h("details.record", summary), { "data-key": `${partition}:${offset}` });
    row.addEventListener("toggle", () => row.append(this.#detail(record, search)), { once: true });
    return row;
  }

  /** @param {LogRecord} record @param {string} search */
  #detail(record, search) {
    const { partition = 0, offset, timestamp, leaderEpoch, headers, problem, transaction, shortened } = record;
    if (problem) return h("div.whole", h("p.bad", problem));
    const pairs = headers
      .slice(0, MAX_HEADERS)
      .flatMap((one) => [h("dt", ...whole(one, "key", search)), h("dd", ...whole(one, "value", search))]);
    return h(
      "div.whole",
      transaction && h("p.muted", TRANSACTIONS[transaction][2]),
      (shortened || headers.length > MAX_HEADERS) && h("p.warn", "This record is too large to be shown whole."),
      section("Key", record, "key", search, this.topic),
      section("Value", record, "value", search, this.topic),
      headers.length > 0 && h("section", h("h3", "Headers"), h("dl", ...pairs)),
      h(
        "div.row",
        h("small", `Timestamp ${timestamp} · leader epoch ${leaderEpoch}`),
        this.isInLog && link("Link to this record", ["topics", this.topic], { partition, offset }),
        this.producer?.mayWrite && !shortened && button("Edit a copy", () => this.producer?.copy(record)),
        this.isInLog && button("Download", () => download(this.topic, partition, offset)),
      ),
    );
  }
}

/** @param {Content} source @param {Field} field */
const textOf = (source, field) => source[`${field}Base64`] ?? source[field] ?? null;

/** @param {Partial<LogRecord>} source @param {Field} field */
function encodingOf(source, field) {
  const schema = source[`${field}Schema`];
  if (schema) return badge(typeName(schema.type), "accent");
  if (textOf(source, field) === "") return badge("empty", "muted");
  return source[`${field}Base64`] && badge("Base64", "muted");
}

/** @param {LogRecord} record @param {Field} field @param {string} search @returns {Child[]} */
function line(record, field, search) {
  const text = textOf(record, field);
  if (text === null) return [field === "key" ? h("small", "null") : badge("Tombstone", "muted")];
  return [encodingOf(record, field), h("code", ...preview(text, search))];
}

/** @param {Content} header @param {Field} field @param {string} search @returns {Child[]} */
function whole(header, field, search) {
  const text = textOf(header, field);
  if (text === null) return [h("small", "null")];
  return [encodingOf(header, field), h("code", ...marked(text.slice(0, MAX_CHARACTERS), search))];
}

/** @param {string} title @param {LogRecord} record @param {Field} field @param {string} search @param {string} topic */
function section(title, record, field, search, topic) {
  const schema = record[`${field}Schema`];
  const error = record[`${field}Error`];
  const text = textOf(record, field);
  if (text === null) return null;
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    toast(`Copied the ${field}.`);
  };
  return h(
    "section",
    h(
      "div.row",
      h(
        "div.actions",
        h("h3", title),
        encodingOf(record, field),
        schema && schemaNote(schema, `${topic}-${field}`),
        text.length > MAX_CHARACTERS && badge("Shortened", "warn"),
      ),
      // Browsers have a clipboard only on HTTPS and on localhost.
      navigator.clipboard && !record.shortened && button("Copy", copy, { about: field }),
    ),
    set(h("pre", ...formatted(text.slice(0, MAX_CHARACTERS), search)), { tabindex: 0 }),
    error && h("small", `These bytes start like a schema id, but were not decoded. ${error}`),
  );
}

/** Saves the whole record, in the JSON of the HTTP API. @param {string} topic @param {number} partition @param {number} offset */
async function download(topic, partition, offset) {
  /** @type {RecordPage} */
  const { records } = await request("api/records", { topic, partition, offset, aborted: "show", "max-records": 1 });
  if (records[0]?.offset !== offset) throw new Error("Retention or compaction has removed this record.");
  const href = URL.createObjectURL(new Blob([JSON.stringify(records[0], null, 2)], { type: "application/json" }));
  set(h("a"), { href, download: `${topic}-${partition}-${offset}.json` }).click();
  URL.revokeObjectURL(href);
}
