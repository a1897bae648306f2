// Lays a schema out in lines, and colors them. It only ever becomes text.

import { h } from "./dom.js";
import { JSON_TOKEN } from "./record-text.js";

const WIDTH = 96;
const WORD =
  /("(?:[^"\\]|\\.)*"(?::)?|\/\/.*|\b(?:syntax|package|import|option|message|enum|oneof|map|repeated|optional|required|reserved|true|false|null|\d+)\b)/;

/** @typedef {{flat: string, open: string, items: {name: string, value: Tree}[]}} Tree */

/** @param {string} type */
export const typeName = (type) => ({ AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" })[type] ?? type;

/** Numbers and the order of names stay as they were written. @param {string[]} tokens the unread ones, last first @returns {Tree} */
function parse(tokens) {
  const open = tokens.pop() ?? "";
  if (open !== "{" && open !== "[") return { flat: open, open, items: [] };
  const items = [];
  do {
    const name = open === "{" ? `${tokens.pop()}${tokens.pop()} ` : "";
    items.push({ name, value: parse(tokens) });
  } while (tokens.pop() === ",");
  const flat = open + items.map(({ name, value }) => name + value.flat).join(", ") + (open === "{" ? "}" : "]");
  return { flat, open, items };
}

/** @param {Tree} tree @returns {boolean} */
const holdsObjects = ({ items }) => items.some(({ value }) => value.open === "{" || holdsObjects(value));

/** A small object stays on one line, so that one changed field is one changed line. @param {Tree} tree @param {string} indent @param {string} name @param {string} end @returns {string[]} */
function print(tree, indent, name, end) {
  const line = indent + name + tree.flat + end;
  if (!tree.items.length || (indent && line.length <= WIDTH && !holdsObjects(tree))) return [line];
  const inner = tree.items.flatMap((item, index) =>
    print(item.value, `${indent}  `, item.name, index < tree.items.length - 1 ? "," : ""),
  );
  return [indent + name + tree.open, ...inner, indent + (tree.open === "{" ? "}" : "]") + end];
}

/** @param {SchemaVersion} version */
export function linesOf({ schema }) {
  try {
    JSON.parse(schema);
  } catch {
    return schema.trimEnd().split("\n"); // Protobuf
  }
  const tokens = (schema.match(JSON_TOKEN) ?? []).filter((token) => token.trim());
  return print(parse(tokens.reverse()), "", "", "");
}

/** @param {string} line @returns {Child[]} */
export const colored = (line) =>
  line.split(WORD).map((word, index) => {
    if (index % 2 === 0) return word;
    if (word.startsWith("//")) return h("span.comment", word);
    if (word.startsWith('"')) return h(word.endsWith(":") ? "span.json-name" : "span.json-string", word);
    return h(/^(\d|true|false|null)/.test(word) ? "span.json-literal" : "span.json-name", word);
  });
