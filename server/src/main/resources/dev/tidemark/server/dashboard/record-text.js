// Formats a record's key or value. It only ever becomes text.

import { h } from "./dom.js";

const MAX_INDENT = 20;
const MAX_MARKS = 200;
const PREVIEW_CHARACTERS = 240;
const BEFORE_MATCH_CHARACTERS = 24;
export const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+|[^\s"{}[\],:]+/gs;

/** As on the broker, case and a space after a JSON name do not matter. @param {string} search */
const patternOf = (search) =>
  new RegExp(`(${search.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replace(/": ?/g, '": ?')})`, "iu");

/** Marks where the text matches. @param {string} text @param {string} search @returns {Child[]} */
export function marked(text, search) {
  if (!search) return [text];
  const parts = text.split(patternOf(search));
  const head = parts.slice(0, 2 * MAX_MARKS).map((part, index) => (index % 2 ? h("mark", part) : part));
  return [...head, parts.slice(2 * MAX_MARKS).join("")];
}

/** The start of the text, or the part with the first match. @param {string} text @param {string} search */
export function preview(text, search) {
  const match = search ? text.search(patternOf(search)) : 0;
  const from = match > 2 * BEFORE_MATCH_CHARACTERS ? match - BEFORE_MATCH_CHARACTERS : 0;
  return marked((from ? "…" : "") + text.slice(from, from + PREVIEW_CHARACTERS), search);
}

/**
 * Splits JSON into its tokens and new white space; null for other text.
 * JSON.stringify would round 64-bit ids and drop repeated keys.
 * @param {string} text
 */
function tokensOf(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  /** @param {number} change */
  const newline = (change) => {
    depth += change;
    return `\n${"  ".repeat(Math.min(MAX_INDENT, depth))}`;
  };
  return (text.match(JSON_TOKEN) ?? []).flatMap((token) => {
    if (token === "{" || token === "[") return token + newline(1);
    if (token === "}" || token === "]") return newline(-1) + token;
    if (token === ",") return token + newline(0);
    return token === ":" ? ": " : token.trim() || [];
  });
}

/** @param {string} text */
export const indented = (text) => tokensOf(text)?.join("") ?? text;

/** Indents and colors JSON, and leaves other text as it is. @param {string} text @param {string} search */
export function formatted(text, search = "") {
  const tokens = tokensOf(text);
  if (!tokens) return marked(text, search);
  return tokens.flatMap((token, index) => {
    const kind = tokens[index + 1] === ": " ? "name" : token[0] === '"' ? "string" : /^[\w-]/.test(token) && "literal";
    return kind ? h(`span.json-${kind}`, ...marked(token, search)) : token;
  });
}
