// The subjects of the schema registry, one version of a subject, and what changed between two.

import { diff } from "./diff.js";
import { badge, button, h, number, plural, set, toast } from "./dom.js";
import { changeQuery, currentRoute, link } from "./router.js";
import { colored, linesOf, typeName } from "./schema-text.js";
import { session } from "./session.js";
import { card, filterBox, heading, labeled, liveData, pager, select, table, tile } from "./widgets.js";

const POLL_MS = 10_000;
const CONTEXT_LINES = 4;

const registryOff = () => [
  heading("Schemas"),
  h("p.card", "This broker has no schema registry. To turn it on, set tidemark.schemas.listener on the brokers."),
];

/** @type {View} */
export const subjectsPage = (signal) =>
  session.schemas
    ? [heading("Schemas", filterBox("subjects")), liveData(signal, "subjects", list, { intervalMs: () => POLL_MS })]
    : registryOff();

/** @param {PageData["subjects"]} page */
function list(page) {
  const rows = page.rows.map(({ subject, type, version, id, topic }) => [
    link(subject, ["schemas", subject]),
    badge(typeName(type), "accent"),
    topic ? link(topic, ["topics", topic]) : "–",
    number(version),
    String(id),
  ]);
  const empty = currentRoute().query.filter
    ? "No subject matches the filter."
    : "No subjects to show. A producer's serializer registers one, and so does 'tidemark schema register'.";
  return [
    card(
      "",
      table(["Subject", "Format", "Topic", "#Latest version", "#Schema id"], rows, empty),
      pager(page, "subjects"),
    ),
  ];
}

/** @type {View} */
export function subjectPage(signal, name) {
  if (!session.schemas) return registryOff();
  // These stay outside the redrawn part, which would reset them.
  const [version, compare] = [select({}), select({})];
  version.onchange = () =>
    changeQuery({ version: version.value, ...(version.value === compare.value ? { compare: "" } : {}) });
  compare.onchange = () => changeQuery({ version: version.value, compare: compare.value });
  const choosers = h("div.choosers", labeled("Version", version), labeled("Compare with", compare));
  choosers.hidden = true;
  /** @param {PageData["subject"]} subject */
  const draw = (subject) => {
    const { versions, shown, compared } = subject;
    /** @type {[string, string][]} */
    const all = versions.toReversed().map((one, index) => [String(one), `Version ${one}${index ? "" : " (latest)"}`]);
    offer(version, all, String(shown.version));
    offer(compare, [["", "None"], ...all.filter(([one]) => one !== version.value)], String(compared?.version ?? ""));
    choosers.hidden = versions.length < 2;
    return detail(subject);
  };
  const query = () => {
    const { version, compare } = currentRoute().query;
    return { name, ...(version ? { version } : {}), ...(compare ? { compare } : {}) };
  };
  return [heading(name, choosers), liveData(signal, "subject", draw, { query, intervalMs: () => POLL_MS })];
}

/** Leaves equal options alone, since replacing them closes an open list. @param {HTMLSelectElement} box @param {[string, string][]} options @param {string} chosen */
function offer(box, options, chosen) {
  if (box.dataset.options !== options.join()) {
    box.dataset.options = options.join();
    box.replaceChildren(...options.map(([value, text]) => new Option(text, value)));
  }
  box.value = chosen;
}

/** @param {PageData["subject"]} subject */
function detail({ versions, compatibility, topic, shown, compared }) {
  const previous = versions.findLast((one) => one < shown.version);
  return [
    h(
      "div.tiles",
      tile("Format", typeName(shown.type)),
      tile("Version", number(shown.version), "", compatibility && plural(versions.length, "version")),
      tile("Schema id", String(shown.id)),
      compatibility && tile("Compatibility", compatibility[0] + compatibility.slice(1).toLowerCase().replace("_", " ")),
    ),
    compared
      ? changes(...(compared.version < shown.version ? [compared, shown] : [shown, compared]))
      : text(shown, previous),
    shown.references.length > 0 &&
      card(
        "References",
        table(
          ["Name", "Subject", "#Version"],
          shown.references.map(({ name, subject, version }) => [
            name,
            link(subject, ["schemas", subject], { version }),
            number(version),
          ]),
        ),
      ),
    topic && h("p", link(`Records of ${topic}`, ["topics", topic])),
  ];
}

/** @param {SchemaVersion} shown @param {number | undefined} previous */
function text(shown, previous) {
  const lines = linesOf(shown);
  const copy = async () => {
    await navigator.clipboard.writeText(lines.join("\n"));
    toast("Copied the schema.");
  };
  return card(
    "",
    h(
      "div.row",
      h("h2", `Version ${shown.version}`),
      previous !== undefined &&
        button(`Changes since version ${previous}`, () => changeQuery({ version: shown.version, compare: previous })),
      navigator.clipboard && button("Copy", copy, { about: "schema" }),
    ),
    source(lines.map((line, index) => h("div", h("small", String(index + 1)), h("code", ...colored(line))))),
  );
}

/** @param {HTMLElement[]} rows */
function source(rows) {
  const element = set(h("div.source"), { tabindex: 0 });
  for (const row of rows) element.append(row); // there may be more than a call takes arguments
  return element;
}

/** A version may differ from the one before only in what it references. @param {SchemaVersion} version */
const comparable = (version) => [
  ...version.references.map(({ name, subject, version }) => `// references ${name}: ${subject}, version ${version}`),
  ...linesOf(version),
];

/** @param {...SchemaVersion} versions the older one first */
function changes(...[older, newer]) {
  const lines = diff(comparable(older), comparable(newer));
  const isChange = lines.map(({ oldNumber, newNumber }) => !oldNumber || !newNumber);
  const isShown = lines.map((_, index) =>
    isChange.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).includes(true),
  );
  const rows = lines.flatMap(({ text, oldNumber, newNumber }, index) => {
    if (!isShown[index]) {
      if (index > 0 && !isShown[index - 1]) return [];
      const next = isShown.indexOf(true, index);
      return h("div.fold", h("small", plural((next < 0 ? lines.length : next) - index, "unchanged line")));
    }
    const [tag, sign] = !oldNumber ? ["ins", "+"] : !newNumber ? ["del", "−"] : ["div", ""];
    return h(
      tag,
      h("small", String(oldNumber || "")),
      h("small", String(newNumber || "")),
      h("span.sign", sign),
      h("code", ...colored(text)),
    );
  });
  return card(
    "",
    h(
      "div.row",
      h(
        "div.actions",
        h("h2", `Changes from version ${older.version} to ${newer.version}`),
        badge(`${number(lines.filter((one) => !one.oldNumber).length)} added`, "good"),
        badge(`${number(lines.filter((one) => !one.newNumber).length)} removed`, "bad"),
      ),
      button("Show the whole schema", () => changeQuery({ compare: "" })),
    ),
    isChange.includes(true) ? source(rows) : h("p.muted", "The texts are the same."),
  );
}
