// The findings of `tidemark doctor`, on top of every page. They alone decide whether the cluster is called healthy.

import { request } from "./api.js";
import { badge, byId, h, messageOf, plural, render, set } from "./dom.js";
import { poll } from "./poll.js";
import { currentRoute, link } from "./router.js";

const POLL_MS = 2000;
const ON_OVERVIEW = 3;

/** @type {Diagnosis | null} */
let diagnosis = null;
let failure = "";
let isWatching = false;

/** Null while there is no current diagnosis. */
export const currentDiagnosis = () => (failure ? null : diagnosis);

/** Shows the findings as the open page wants them, and keeps them current. */
export function watchProblems() {
  showProblems();
  if (isWatching) return;
  isWatching = true;
  poll(new AbortController().signal, async () => {
    try {
      diagnosis = await request("api/findings");
      failure = "";
    } catch (error) {
      failure = messageOf(error);
    }
    showProblems();
    return POLL_MS;
  });
}

function showProblems() {
  const [page] = currentRoute().path;
  const { findings = [], unknown = [] } = diagnosis ?? {};
  const detail = page === "problems" ? Infinity : page === "" ? ON_OVERVIEW : 0;
  const shown = findings.slice(0, Math.max(1, detail));
  render(byId("status"), link(status(), ["problems"]));
  render(byId("lost"), failure && `The cluster's health is unknown. ${failure} Retrying…`);
  render(byId("tolerance"), currentDiagnosis()?.tolerance?.statement ?? "");
  byId("problems").classList.toggle("stale", failure !== "");
  render(
    byId("problems"),
    ...shown.map((one) => finding(one, detail)),
    findings.length > shown.length && link(`All ${findings.length} problems`, ["problems"]),
    ...(page === "problems" || !findings.length ? unknown.slice(0, detail) : []).map((text) =>
      h("p.notice.muted", `Not checked: ${text}`),
    ),
    page === "problems" && diagnosis && !findings.length && h("p.card", "No problems found."),
  );
}

function status() {
  if (failure) return badge("Health unknown", "bad");
  if (!diagnosis) return badge("Checking…", "muted");
  const { findings, unknown } = diagnosis;
  if (findings.length) return badge(plural(findings.length, "problem"), toneOf(findings[0]));
  return unknown.length ? badge("Partly checked", "warn") : badge("Healthy", "good");
}

/** @param {Finding} finding */
const toneOf = ({ severity }) => (severity === "CRITICAL" ? "bad" : "warn");

/** @param {Finding} one @param {number} detail how many consequences to list; 0 also leaves out the remedy */
function finding(one, detail) {
  const { check, subject, message, remedy, command, consequences } = one;
  const tone = toneOf(one);
  const element = h(
    `article.card.finding.is-${tone}`,
    h(
      "div.row",
      h("div.actions", badge(tone === "bad" ? "Critical" : "Warning", tone), h("h2", subject), h("small", check)),
      check === "lost-tail" && link("Lost records", ["lost-tails"]),
      check.startsWith("link-") && link("Links", ["links"]),
      (detail === 0 || consequences.length > detail) && link("Details", ["problems"]),
    ),
    h("p.message", message),
    detail > 0 &&
      consequences.length > 0 &&
      h("ul.muted", ...consequences.slice(0, detail).map((text) => h("li", text))),
    detail > 0 && h("p", remedy),
    detail > 0 && h("pre", command),
  );
  return set(element, { "data-check": check, "data-key": `${check} ${subject}` });
}
