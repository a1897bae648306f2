// A page's address is in the URL's fragment, such as #/topics/orders?page=1, so it works behind any proxy prefix.

import { h, set } from "./dom.js";

/** @returns {Route} */
export function currentRoute() {
  // A fragment without a path, such as #filter=orders, is the overview's query.
  const [path, query] = location.hash.startsWith("#/")
    ? location.hash.slice(2).split("?")
    : ["", location.hash.slice(1)];
  return { path: path.split("/").map(decode), query: Object.fromEntries(new URLSearchParams(query)) };
}

/** Unlike decodeURIComponent, this accepts a mistyped address. @param {string} segment */
const decode = (segment) => new URLSearchParams(`v=${segment.replace(/[+&]/g, encodeURIComponent)}`).get("v") ?? "";

/** @param {string[]} path @param {Query} query empty values are left out */
function href(path, query) {
  const given = Object.entries(query).flatMap(([name, value]) => (value === "" ? [] : [[name, String(value)]]));
  return `#/${path.map(encodeURIComponent).join("/")}${given.length ? `?${new URLSearchParams(given)}` : ""}`;
}

/** @param {Child} text @param {string[]} path @param {Query} query */
export const link = (text, path, query = {}) => set(h("a", text), { href: href(path, query) });

/** Changes the open page's query and has it load again. It keeps its elements, and so the focus. @param {Query} changes */
export function changeQuery(changes) {
  const { path, query } = currentRoute();
  history.replaceState(null, "", href(path, { ...query, ...changes }));
  dispatchEvent(new Event("refresh"));
}
