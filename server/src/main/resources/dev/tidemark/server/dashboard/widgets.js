// The parts that pages are made of.

import { request } from "./api.js";
import { button, h, messageOf, number, render, set, time } from "./dom.js";
import { paced, poll } from "./poll.js";
import { changeQuery, currentRoute } from "./router.js";

const POLL_MS = 3000;
const MAX_NAMES = 3;

/** @param {Child} title @param {...Child} children */
export const card = (title, ...children) => h("section.card", title && h("h2", title), ...children);

/** @param {Child} label @param {string} value @param {string} tone @param {Child} note */
export const tile = (label, value, tone = "", note = "") =>
  h("div.card.tile", h("small", label), h(`p.figure.${tone}`, value), note && h("small", note));

/** @param {number | null} value */
export const known = (value) => (value === null ? "–" : number(value));

/** @param {string[]} names */
export const some = (names) =>
  names.slice(0, MAX_NAMES).join(", ") + (names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "");

/**
 * On a phone, each row becomes a block of labeled cells.
 * @param {string[]} titles a leading # marks a column of numbers
 * @param {Child[][]} rows the text of the first cell identifies a row across updates
 * @param {string} empty shown without rows
 */
export function table(titles, rows, empty = "") {
  if (!rows.length) return h("p.muted", empty);
  const labels = titles.map((title) => title.replace(/^#/, ""));
  const kinds = titles.map((title) => (title.startsWith("#") ? ".number" : ""));
  const body = rows.map((row) => {
    const cells = row.map((cell, column) => set(h(`td${kinds[column]}`, cell), { "data-label": labels[column] }));
    return set(h("tr", ...cells), { "data-key": cells[0].textContent ?? "" });
  });
  const head = h("tr", ...labels.map((label, column) => h(`th${kinds[column]}`, label)));
  return h("table.list", h("thead", head), h("tbody", ...body));
}

/** @param {{page: number, pages: number}} shown @param {string} of what is listed @param {string} parameter */
export function pager({ page, pages }, of, parameter = "page") {
  /** @param {string} text @param {number} to */
  const turn = (text, to) =>
    button(text, () => changeQuery({ [parameter]: to || "" }), {
      about: `page of ${of}`,
      disabled: to < 0 || to >= pages,
    });
  return (
    pages > 1 &&
    h("div.row", h("small", `Page ${page + 1} of ${number(pages)}`), turn("Previous", page - 1), turn("Next", page + 1))
  );
}

/** @param {Query} attributes */
export const input = (attributes) => /** @type {HTMLInputElement} */ (set(h("input"), attributes));

/** @param {Record<string, string>} options the text of each value */
export const select = (options) =>
  /** @type {HTMLSelectElement} */ (
    h("select", ...Object.entries(options).map(([value, text]) => set(h("option", text), { value })))
  );

/** A label around a select would also lend it the text of its options. @param {string} label @param {HTMLElement} field */
export const labeled = (label, field) => h("label", h("small", label), set(field, { "aria-label": label }));

/** @param {string} of what is listed */
export function filterBox(of) {
  const box = input({ type: "search", maxlength: 260, placeholder: "Filter by name", "aria-label": `Filter ${of}` });
  box.value = currentRoute().query.filter ?? "";
  box.oninput = () => changeQuery({ filter: box.value.trim(), page: "" });
  return box;
}

/** @param {string} title @param {...Child} tools */
export const heading = (title, ...tools) => h("div.row", h("h1", title), ...tools);

/**
 * Returns an element that keeps itself up to date. After a failure it shows the cause above its last content.
 * @param {AbortSignal} signal
 * @param {() => Promise<{content: Child[], intervalMs: number}>} load
 */
export function live(signal, load) {
  const failure = set(h("p.notice.bad"), { role: "alert" });
  const body = set(h("div.stack", h("p.muted", "Loading…")), { "aria-busy": "true" });
  let shownAtMs = 0;
  poll(signal, async () => {
    try {
      const { content, intervalMs } = await load();
      render(body, ...content);
      render(failure);
      shownAtMs = Date.now();
      return intervalMs;
    } catch (error) {
      render(failure, messageOf(error), shownAtMs > 0 && ` Showing the state of ${time(shownAtMs)}.`);
      if (!shownAtMs) render(body);
      return POLL_MS;
    } finally {
      body.classList.toggle("stale", failure.hasChildNodes());
      body.removeAttribute("aria-busy");
    }
  });
  return h("div.stack", failure, body);
}

/** @param {boolean} stale */
const staleNotice = (stale) =>
  stale && h("p.notice.warn", "This broker has no lease. Leaders and ISRs are the last that it knew.");

/**
 * Shows the data of one route, and what is missing from it.
 * @template {keyof PageData} Name
 * @param {AbortSignal} signal
 * @param {Name} name
 * @param {(data: PageData[Name], envelope: Envelope) => Child[]} draw
 * @param {{query?: () => Query, intervalMs?: () => number}} options
 */
export function liveData(signal, name, draw, { query = () => currentRoute().query, intervalMs = () => POLL_MS } = {}) {
  return live(signal, async () => {
    /** @type {Envelope & {data: PageData[Name]}} */
    const envelope = await request(`api/${name}`, query());
    const gaps = envelope.gaps.length > 0 && h("p.notice.warn", `Incomplete. ${envelope.gaps.join(" ")}`);
    return {
      content: [staleNotice(envelope.stale), gaps, ...draw(envelope.data, envelope)],
      intervalMs: paced(intervalMs(), envelope.partitions),
    };
  });
}
