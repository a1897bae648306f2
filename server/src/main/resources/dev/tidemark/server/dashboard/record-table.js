// Shows records. Their content only ever becomes text.

import { badge, dateTime, h, number } from "./dom.js";
import { table } from "./widgets.js";

const MAX_CHARACTERS = 20_000;
const MAX_HEADERS = 20;
const MAX_INDENT = 20;
const SHORT_KEY = 36;
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/gs;

/** @param {LogRecord[]} records @param {string} empty */
export function recordTable(records, empty) {
  const rows = records.map((record) => [
    number(record.offset),
    h("small", h("time", dateTime(record.timestamp)), h("p", `epoch ${record.leaderEpoch}`)),
    h((record.key ?? record.keyBase64 ?? "").length <= SHORT_KEY ? "div.short" : "div.long", content(record, "key")),
    h(
      "div.value",
      content(record, "value", indented),
      ...record.headers
        .slice(0, MAX_HEADERS)
        .map((one) => h("p.muted", content(one, "key"), ": ", content(one, "value"))),
      record.headers.length > MAX_HEADERS && badge("More headers", "muted"),
    ),
  ]);
  return h("div.records", table(["#Offset", "Timestamp", "Key", "Value and headers"], rows, empty));
}

/** @param {Content} source @param {"key" | "value"} field @param {(text: string) => string} format */
function content(source, field, format = (text) => text) {
  const base64 = source[`${field}Base64`];
  const text = base64 ?? source[field];
  if (text == null) return badge("null", "muted");
  return h(
    "span",
    base64 && badge("Base64", "muted"),
    text.length > MAX_CHARACTERS && badge("Shortened", "muted"),
    h("code", format(text.slice(0, MAX_CHARACTERS))),
  );
}

/** Changes only the white space of JSON. JSON.stringify would round 64-bit ids and drop repeated keys. @param {string} text */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  /** @param {number} change */
  const newline = (change) => {
    depth += change;
    return `\n${"  ".repeat(Math.min(MAX_INDENT, depth))}`;
  };
  return text.replace(JSON_TOKEN, (token) => {
    if (token === "{" || token === "[") return token + newline(1);
    if (token === "}" || token === "]") return newline(-1) + token;
    if (token === ",") return token + newline(0);
    return token === ":" ? ": " : token.trim();
  });
}
