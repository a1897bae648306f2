// Polls the broker while the page is visible, and passes the state to the views.

import { fetchState, request } from "./api.js";
import { addSample } from "./charts.js";
import { badge, byId, messageOf, render, time } from "./dom.js";
import { showTours } from "./guide.js";
import { showOverview } from "./overview.js";
import { showGroups, showTimeline, showWarnings } from "./panels.js";
import { showPartitions } from "./partitions.js";

const POLL_MS = 1000;
/** Each poll makes the brokers visit every partition, so a cluster above this size is polled half as often. */
const MANY_PARTITIONS = 1000;
const POLLS_PER_GROUPS_POLL = 10;

const filter = /** @type {HTMLInputElement} */ (byId("filter"));
let page = 0;
let pollMs = POLL_MS;
let shownAt = 0;
let groupsAt = 0;
let wake = () => {};

/** @param {number} next */
function goToPage(next) {
  page = next;
  wake();
}

async function refresh() {
  const state = await fetchState(filter.value.trim(), page);
  shownAt = Date.now();
  pollMs = state.cluster.totals.partitions > MANY_PARTITIONS ? 2 * POLL_MS : POLL_MS;
  showOverview(state);
  showPartitions(state, filter.value, goToPage);
  showWarnings(state.cluster);
  showTimeline(state.cluster.events, filter.value.trim());
  showTours(state);
  addSample(state.cluster.brokers);
  showLost("");
  if (shownAt - groupsAt > POLLS_PER_GROUPS_POLL * pollMs) {
    groupsAt = shownAt;
    showGroups(await request("api/groups"));
  }
}

/** @param {string} reason empty while connected */
function showLost(reason) {
  const age = shownAt ? ` Showing the state of ${time(shownAt)}.` : "";
  render(byId("lost"), reason && `Lost the broker. ${reason}${age} Retrying…`);
  document.querySelector("main")?.classList.toggle("stale", reason !== "");
  if (reason) render(byId("status"), badge("Disconnected", "bad"));
}

async function poll() {
  for (;;) {
    const due = new Promise((resolve) => {
      wake = () => resolve(null);
      setTimeout(wake, pollMs);
    });
    if (!document.hidden) {
      await refresh().catch((error) => {
        showLost(messageOf(error));
        addSample([]);
      });
    }
    await due;
  }
}

filter.value = new URLSearchParams(location.hash.slice(1)).get("filter") ?? "";
filter.oninput = () => goToPage(0);
addEventListener("refresh", () => wake());
document.addEventListener("visibilitychange", () => wake());
poll();
