// The record browser. It reads through the HTTP API, so it too works on loopback only.

import { request } from "./api.js";
import { badge, button, byId, h, messageOf, number, render, set } from "./dom.js";

const PAGE_SIZE = 20;
const MAX_CHARACTERS = 2000;

/** @param {Partition} partition @param {Cluster} cluster */
export function browse({ name, topic, facts, replicas }, cluster) {
  const dialog = /** @type {HTMLDialogElement} */ (byId("records"));
  const input = /** @type {HTMLInputElement} */ (set(h("input"), { type: "number", min: 0, required: "" }));
  const form = h("form.actions", h("label", "Offset ", input), h("button", "Read"));
  const results = h("div.stack");
  const leaderUrl = facts.leader !== cluster.brokerId && cluster.brokers.find(({ id }) => id === facts.leader)?.httpUrl;

  /** @param {number} offset */
  async function load(offset) {
    input.value = String(offset);
    try {
      const page = await request(`../v1/topics/${topic}/partitions/${facts.partition}/records`, {
        offset,
        "max-records": PAGE_SIZE,
      });
      render(results, pager(page, offset, load), table(page));
    } catch (error) {
      render(
        results,
        h("p.bad", messageOf(error)),
        leaderUrl && set(h("a", "Open the leader's dashboard"), { href: `${leaderUrl}/dashboard/#filter=${name}` }),
      );
    }
  }

  form.onsubmit = (event) => {
    event.preventDefault();
    load(input.valueAsNumber);
  };
  dialog.replaceChildren(
    h(
      "div.stack",
      h(
        "div.row",
        h("h2", name),
        button("Close", () => dialog.close()),
      ),
      form,
      results,
    ),
  );
  dialog.showModal();
  const local = replicas[cluster.brokerId];
  return load(local ? Math.max(local.logStartOffset, local.highWatermark - PAGE_SIZE) : 0);
}

/** @param {RecordPage} page @param {number} offset @param {(offset: number) => unknown} load */
function pager({ broker, logStartOffset, highWatermark, nextOffset }, offset, load) {
  return h(
    "div.row",
    h("small", `Committed records on broker ${broker}, below HW ${number(highWatermark)}`),
    button("Older", () => load(Math.max(logStartOffset, offset - PAGE_SIZE)), { disabled: offset <= logStartOffset }),
    button("Newer", () => load(nextOffset), { disabled: nextOffset >= highWatermark }),
  );
}

/** @param {RecordPage} page */
function table({ records }) {
  if (!records.length) return h("p.muted", "No committed records from this offset on.");
  const rows = records.map((record) =>
    h(
      "tr",
      h("td", number(record.offset)),
      h("td", h("small", `${new Date(record.timestamp).toLocaleString()} · epoch ${record.leaderEpoch}`)),
      h("td", content(record, "key")),
      h(
        "td",
        content(record, "value"),
        ...record.headers
          .slice(0, PAGE_SIZE)
          .map((header) => h("p.muted", content(header, "key"), ": ", content(header, "value"))),
        record.headers.length > PAGE_SIZE && badge("More headers", "muted"),
      ),
    ),
  );
  return h(
    "table.records",
    h("tr", ...["Offset", "Written", "Key", "Value and headers"].map((title) => h("th", title))),
    ...rows,
  );
}

/** @param {Content} source @param {"key" | "value"} field */
function content(source, field) {
  const base64 = source[`${field}Base64`];
  const text = base64 ?? source[field];
  if (text == null) return badge("null", "muted");
  return h(
    "span",
    base64 && badge("Base64", "muted"),
    h("code", text.slice(0, MAX_CHARACTERS)),
    text.length > MAX_CHARACTERS && badge("Shortened", "muted"),
  );
}
