// Lists the tours and walks through one.

import { button, byId, h, messageOf, render, set } from "./dom.js";
import { Stage, TOPIC } from "./stage.js";
import { TOURS } from "./tours.js";

const MAX_NOTES = 5;

/** @typedef {{tour: Tour, stage: Stage, done: number, work: Promise<unknown> | null, error: string, notes: string[]}} Run */

/** @type {Run | null} */
let current = null;

/** @param {State} state */
export function showTours({ controls, cluster }) {
  if (controls !== "enabled") current = null;
  if (controls === "none") render(byId("tour"));
  else if (controls === "locked")
    render(
      byId("tour"),
      h("small", "For buttons and guided tours, open the console address that tidemark dev printed."),
    );
  else if (cluster.brokers.length < 3) render(byId("tour"), h("small", "The guided tours need three brokers."));
  else draw();
}

function draw() {
  const run = current;
  if (!run) {
    render(
      byId("tour"),
      h("h2", "Guided tours ", h("small", "on this cluster; some kill and restart broker 2")),
      h("div.actions", ...TOURS.map((tour) => button(tour.title, () => start(tour)))),
    );
    return;
  }
  const { steps, title, replicas } = run.tour;
  const next = steps[run.done];
  const intro = replicas
    ? `The topic ${TOPIC} has ${replicas} replicas and min ISR 2. Broker 2 leads. The lag check is paused, so take your time.`
    : "A follower was down for 600 s, while writes arrived at 20 MB/s.";
  render(
    byId("tour"),
    h("h2", `${title} `, h("small", `${run.done} of ${steps.length} steps done`)),
    set(
      run.error
        ? h("p.bad", `${run.error} End the tour and start it again.`)
        : h("p", steps[run.done - 1]?.text ?? intro),
      { "aria-live": "polite" },
    ),
    h("pre", run.notes.slice(-MAX_NOTES).join("\n")),
    h(
      "div.actions",
      next &&
        !run.error &&
        button(
          run.work ? "Working…" : next.action,
          () => perform(run, () => next.run(run.stage).then(() => run.done++)),
          { primary: true, disabled: run.work !== null },
        ),
      button("End tour", () => end(run), { disabled: run.stage.ended }),
    ),
  );
}

/** @param {Run} run @param {() => Promise<unknown>} work */
async function perform(run, work) {
  run.work = work().catch((error) => {
    if (!run.stage.ended) run.error = messageOf(error);
  });
  draw();
  await run.work;
  run.work = null;
  draw();
}

/** @param {Tour} tour */
function start(tour) {
  /** @type {string[]} */
  const notes = [];
  const stage = new Stage((line) => notes.push(line));
  current = { tour, stage, notes, done: 0, work: null, error: "" };
  perform(current, async () => tour.replicas && stage.open(tour.replicas));
  focusOn(tour.replicas ? TOPIC : "");
}

/** @param {Run} run */
async function end(run) {
  run.stage.ended = true;
  draw();
  try {
    await run.work;
    await run.stage.close();
  } finally {
    current = null;
    draw();
    focusOn("");
  }
}

/** @param {string} name the partitions to show */
function focusOn(name) {
  if (byId("overview").hidden) return;
  const filter = /** @type {HTMLInputElement} */ (byId("filter").firstChild);
  filter.value = name;
  filter.dispatchEvent(new Event("input"));
  byId("tour").querySelector("button")?.focus();
  byId("tour").scrollIntoView({ block: "nearest" });
}
