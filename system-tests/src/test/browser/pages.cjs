// Usage: pages.cjs URL MARKUP   Visits every page of the cluster that DashboardIT has filled.

const assert = require("node:assert/strict");
const { userOf, withPage } = require("./browser.cjs");

const [url, markup] = process.argv.slice(2);

/** @typedef {import("playwright-core").Page} Page */

/** @param {Page} page */
async function overview(page) {
  const { shows, look } = userOf(page);
  await shows(".tile", /^Topics432 partitions$/);
  await look("overview", async () => {
    const [problems, timeline, tour] = await Promise.all(
      ["#problems", "#timeline", "#tour"].map((id) => page.locator(id).boundingBox()),
    );
    assert(problems && timeline && tour && problems.y < timeline.y);
    assert(timeline.y < tour.y || page.viewportSize()?.width !== 360, "on a phone, the tours come last");
  });

  await page.route("**/api/state?*", async (route) => {
    const json = await (await route.fetch()).json();
    json.cluster.brokers[0].summary.commitLatency.p999Ms = 64_000;
    const { facts, replicas } = json.cluster.partitions[0];
    Object.assign(replicas[facts.leader]?.leader?.followers[0] ?? {}, { lagOffsets: 7, lagMs: 100 });
    await route.fulfill({ json });
  });
  await shows("#latency", "64 s");
  await shows("#partitions small:not(.warn)", /^lag 7 /);
  await page.unrouteAll({ behavior: "wait" });
  const colors = await page
    .locator(":is(#writes, #latency) .u-series:nth-child(2) .u-marker")
    .evaluateAll((all) => all.map((one) => one.style.borderColor));
  assert.equal(new Set(colors).size, 2, "a quantile has no broker's color");
}

/** @param {Page} page */
async function topics(page) {
  const { press, follow, shows, look } = userOf(page);
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await shows("tr", /^payments.*majority/);
  await shows("summary", "Create a topic");
  await look("topics");
  await follow("payments");
  await follow("Partitions and configs");
  await shows("pre", "tidemark.commit.slack=1");
  await press("Next page of partitions");
  await page.reload();
  await shows(".partition", "payments-12");
  await look("topic");
  await page.goBack();
  await page.goBack();
  await shows("h1", "Topics");
}

/** @param {Page} page */
async function records(page) {
  const { press, follow, shows, look } = userOf(page);
  /** @param {string} label @param {string} value */
  const submit = async (label, value) => {
    await page.getByLabel(label, { exact: true }).fill(value);
    await press("Read");
  };
  /** @param {number} offset */
  const startsAt = (offset) => page.locator(`.record:first-child[data-key="0:${offset}"]`).waitFor();
  await follow("events"); // has no replica on the broker that serves the page
  await startsAt(1499);
  await page.locator(".record summary").first().press("Enter");
  assert.equal(
    await page.locator(".whole pre").last().innerText(),
    '{\n  "id": 9007199254740993,\n  "note": "a, {b}",\n  "n": 1499\n}',
  );
  await press("Load older");
  await page.locator('.record:last-child[data-key="0:1450"]').waitFor();
  await page.getByLabel("Start at").selectOption("Offset");
  await submit("From offset", "7");
  await startsAt(7);
  await press("Load older");
  await startsAt(0);
  await page.getByLabel("Start at").selectOption("Time");
  await submit("From time", "2024-01-01 14:01:40");
  await startsAt(100);
  await shows("time", "2024-01-01 14:01:40 CET");
  await submit("Search", "KEY-1234");
  await startsAt(1234);
  await look("records");

  await submit("Search", "");
  await startsAt(100);
  await press("Live tail");
  await startsAt(1499);
  const [base, token] = url.split("#token=");
  await page.request.post(`${base}api/dev/produce?topic=events&partition=0&broker=2`, {
    headers: { "Tidemark-Dev-Token": token },
    data: { records: [{ value: "just now" }] },
    failOnStatusCode: true,
  });
  await shows(".record:first-child", "just now");
  assert.equal(await page.locator(":focus").innerText(), "Stop live tail");
}

/** @param {Page} page */
async function groups(page) {
  const { press, follow, shows, look } = userOf(page);
  await follow("Groups");
  await press("Sort by lag");
  // 14 behind in payments-0, and no commit for the 400 records of payments-1
  await shows("tbody tr:first-child [data-label=Lag]", /^414$/);
  await look("groups");
  await follow(markup);
  await page.reload();
  await shows("h1", markup);
  await shows("tr", /^payments-1No commit400400/);
  await follow("payments-0");
  await shows(".records", markup);
  await page.locator(".record summary").first().press("Enter");
  await shows(".whole", "Headers");
  assert.equal(await page.locator(".whole").getByText(markup).count(), 4);
  for (const protocol of ["classic", "consumer"]) {
    await follow("Groups");
    await shows("[data-label=Protocol]", new RegExp(`^${protocol}$`));
    await follow(protocol);
    await shows(".tile", `1${protocol} protocol`);
    await shows('[data-label="Client id"]', markup);
    await shows("[data-key=orders-0] [data-label=Member]", /\w/);
  }
  await look("group");
}

/** @param {Page} page */
async function nodesAndTransactions(page) {
  const { follow, shows, look } = userOf(page);
  await follow("Nodes");
  await shows("tr", /Active controller\d+\.\d+\.\d+/);
  await shows("tr", /Broker 3.*\d%/);
  await look("nodes");
  await follow("Transactions");
  await shows("tr", `${markup}Ongoing`);
  await look("transactions");

  const polled = new Set();
  page.on("request", (request) => polled.add(new URL(request.url()).pathname.split("/").at(-1)));
  await page.waitForRequest("**/api/transactions?*");
  polled.delete("findings");
  assert.deepEqual([...polled], ["transactions"], "closed pages do not poll");

  await page.goto(url.replace(/#.*/, "#/groups/100%"));
  await shows("[role=alert]", "There is no group 100%.");
}

withPage(url, async (page) => {
  await userOf(page).shows("#problems", /./);
  for (const visit of [overview, topics, records, groups, nodesAndTransactions]) await visit(page);
});
