// Opens the page that the address names, and stops the polls of the previous one.

import { byId, h, messageOf, render } from "./dom.js";
import { groupPage, groupsPage } from "./groups.js";
import { linkPage, linksPage } from "./links.js";
import { lostTailPage, lostTailsPage } from "./lost-tails.js";
import { movesPage } from "./moves.js";
import { nodesPage } from "./nodes.js";
import { overviewPage } from "./overview.js";
import { poll } from "./poll.js";
import { watchProblems } from "./problems.js";
import { recordsPage } from "./records.js";
import { currentRoute, link } from "./router.js";
import { subjectPage, subjectsPage } from "./schemas.js";
import { isSessionCurrent, loadSession, session } from "./session.js";
import { topicPage, topicsPage } from "./topics.js";
import { transactionsPage } from "./transactions.js";
import { heading } from "./widgets.js";

/** By path, with a star for the name in its second segment. @type {Map<string, View>} */
const PAGES = new Map([
  ["", overviewPage],
  ["problems", () => [h("h1.unseen", "Problems")]],
  ["topics", topicsPage],
  ["topics/*", recordsPage],
  ["topics/*/details", topicPage],
  ["topics/*/records", recordsPage],
  ["groups", groupsPage],
  ["groups/*", groupPage],
  ["schemas", subjectsPage],
  ["schemas/*", subjectPage],
  ["nodes", nodesPage],
  ["moves", movesPage],
  ["transactions", transactionsPage],
  ["links", linksPage],
  ["links/*", linkPage],
  ["lost-tails", lostTailsPage],
  ["lost-tails/*", lostTailPage],
]);

/** @type {View} */
const missingPage = () => [heading("No such page"), link("Go to the overview", [])];

/** The pages that show each user their own part. The others need Describe on the cluster. */
const FILTERED = ["topics", "groups", "schemas", "transactions"];
const SESSION_RETRY_MS = 2000;

/** @type {View} */
const deniedPage = () => [
  heading("This page is about the whole cluster"),
  h("p.card", "It needs Describe permission on the cluster. Ask an administrator if you need that."),
  link("Go to your topics", ["topics"]),
];

let opened = new AbortController();

function open() {
  opened.abort();
  opened = new AbortController();
  const { signal } = opened;
  if (isSessionCurrent()) return show(signal);
  const loading = new AbortController();
  poll(AbortSignal.any([signal, loading.signal]), async () => {
    try {
      await loadSession();
    } catch (error) {
      render(byId("lost"), `${messageOf(error)} Retrying…`);
      return SESSION_RETRY_MS;
    }
    loading.abort();
    render(byId("lost"));
    if (!signal.aborted) show(signal);
    return 0;
  });
}

/** @param {AbortSignal} signal */
function show(signal) {
  if (!session.cluster && !currentRoute().path[0]) history.replaceState(null, "", "#/topics");
  const { path } = currentRoute();
  /** @param {string} page */
  const mayOpen = (page) => session.cluster || FILTERED.includes(page);
  const named = PAGES.get(path.map((segment, index) => (index === 1 ? "*" : segment)).join("/"));
  const view = named ? (mayOpen(path[0]) ? named : deniedPage) : missingPage;
  byId("overview").hidden = view !== overviewPage;
  byId("page").replaceChildren(...view(signal, path[1]));
  document.title = `${document.querySelector("h1")?.textContent} · Tidemark`;
  for (const tab of byId("tabs").querySelectorAll("a")) {
    tab.ariaCurrent = tab.hash === `#/${path[0]}` ? "page" : null;
    tab.hidden = !mayOpen(tab.hash.slice(2)) || (tab.hash === "#/schemas" && !session.schemas);
  }
  byId("tabs").hidden = false;
  render(byId("user"), session.user);
  if (session.cluster) watchProblems();
}

addEventListener("hashchange", () => {
  open();
  byId("page").focus({ preventScroll: true });
  scrollTo(0, 0);
});
open();
