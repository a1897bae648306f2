// Usage: records.cjs URL USER PASSWORD PART   Browses the topics that RecordBrowserIT has filled.

const assert = require("node:assert/strict");
const { readFile } = require("node:fs/promises");
const { userOf, withPage } = require("./browser.cjs");

const [url, username, password, part] = process.argv.slice(2);

/** @typedef {import("playwright-core").Page} Page */

/** @param {Page} page */
const keysOf = (page) => page.locator(".record .key").allInnerTexts();

/** @param {number} first @param {number} count */
const ordersDownFrom = (first, count) => Array.from({ length: count }, (_, index) => `order-${first - index}`);

/** @param {Page} page @param {string} text */
async function search(page, text) {
  await page.getByLabel("Search", { exact: true }).fill(text);
  await userOf(page).press("Read");
}

/** @param {Page} page */
async function browse(page) {
  const { press, follow, shows, look } = userOf(page);
  await follow("Topics");
  await follow("orders");
  await shows("small", "25 shown · 60,000 offsets in 6 partitions");
  assert.deepEqual(await keysOf(page), ordersDownFrom(59_999, 25));
  await page.locator(".record summary").nth(1).press("Enter");
  await shows(".whole", "trace-59998");
  await look("newest");
  await press("Load older");
  await shows("small", "50 shown");
  assert.deepEqual(await keysOf(page), ordersDownFrom(59_999, 50));
  assert.equal(await page.locator(".record[open]").count(), 1, "an open record stays open");

  // The list is bounded, and what it has dropped comes back without a hole.
  for (let last = 59_925; last >= 59_450; last -= 25) {
    await press("Load older");
    await shows(".record:last-child", `order-${last}`);
  }
  assert.deepEqual(await keysOf(page), ordersDownFrom(59_949, 500));
  await press("Load newer");
  await shows(".record:first-child", "order-59974");
  assert.deepEqual(await keysOf(page), ordersDownFrom(59_974, 500));

  await search(page, "ORDER-31337");
  await shows("small", "1 record found. 6 of 6 partitions done. Searched 60,000 of 60,000 offsets.");
  assert.deepEqual(await keysOf(page), ["order-31337"]);
  await search(page, "gift wrap");
  await shows("small", "25 records found.");
  await press("Search further");
  await shows("small", "30 records found. 6 of 6 partitions done.");
  assert.equal(await page.locator(".record mark").count(), 30);
  await look("search");

  await page.goto(`${url}#/topics/payments`);
  await shows(".record", /Pending.*open/);
  assert.equal(await page.locator(".record", { hasText: "aborted" }).count(), 0);
  await page.getByLabel("Aborted records").selectOption("show");
  await shows(".record", /Aborted.*aborted/);
  assert.equal(await page.locator(".record", { hasText: "committed" }).locator(".badge").count(), 0);
  await look("transactions-of-a-topic");

  await page.goto(`${url}#/topics/large`);
  await shows("small", "25 shown");
  await page.locator(".record summary").first().press("Enter");
  await shows(".whole", "too large to be shown whole");
  const [download] = await Promise.all([page.waitForEvent("download"), press("Download")]);
  assert.equal(JSON.parse(await readFile(await download.path(), "utf8")).value.length, 300_000);
}

/** @param {Page} page */
async function produce(page) {
  const { press, follow, shows, look } = userOf(page);
  /** @param {string} label @param {string} value */
  const fill = (label, value) => page.getByLabel(label, { exact: true }).fill(value);
  await page.goto(`${url}#/topics/notes`);
  await shows("p", "This topic has no records.");
  await press("Live tail");
  await press("Produce a record");
  await fill("Key", "<b>k</b>");
  await fill("Value", '{"text": "<b>grüß</b>"}');
  await press("Add a header");
  await fill("Header name", "source");
  await fill("Header value", "console");
  await fill("To partition", "2");
  await press("Preview");
  await shows("pre", "Write a record to notes-2.");
  await look("produce");
  await press("Apply");
  await shows("p", "Written to partition 2 at offset 0.");
  await shows(".record", /<b>grüß<\/b>.*1 header/);

  await page.getByLabel("Value format").selectOption("Base64");
  await press("Preview");
  await shows(".notice", "The value is not Base64");
  await page.getByLabel("Value format").selectOption("Tombstone");
  await press("Preview");
  await shows("p.warn", "Compaction will delete this key's earlier records");
  await press("Apply");
  await shows(".record:first-child", "Tombstone");
  await follow("partition 2 at offset 1");
  await shows("small", "Oldest first · 1 shown");

  // A tail that cannot keep up says how much it has skipped.
  await page.goto(`${url}#/topics/burst?tail=1`);
  await shows("p", "Waiting for records…");
  const records = Array.from({ length: 1000 }, (_, index) => ({ value: `burst-${index}` }));
  await page.request.post(`${url}../v1/topics/burst/records`, { data: { records }, failOnStatusCode: true });
  await shows("small", "skipped 800 offsets to keep up");
  await shows(".record:first-child", "burst-999");
}

/** @param {Page} page */
async function offline(page) {
  const { press, shows, look } = userOf(page);
  await page.goto(`${url}#/topics/fragile?search=needle`);
  await shows("small", "1 record found. 1 of 2 partitions done.");
  await shows(".notice", "Partition 1 could not be read. It has no leader.");
  await look("partition-offline");

  await Promise.all([page.waitForResponse("**/api/cursor?*"), press("Search further")]);
  await page.locator("[aria-busy]").waitFor({ state: "detached" });
  await shows("small", "1 record found. 1 of 2 partitions done.");
}

/** @param {Page} page */
async function restricted(page) {
  const { follow, shows, look } = userOf(page);
  /** @type {Promise<string>[]} */
  const responses = [];
  page.on("response", (response) => {
    if (response.url().includes("/api/")) responses.push(response.text().catch(() => ""));
  });
  await page.reload();
  await shows("tr", "orders");
  assert.deepEqual(await page.locator("#tabs a:visible").allInnerTexts(), ["Topics", "Groups", "Transactions"]);
  assert.deepEqual(await page.locator("[data-label=Topic]").allInnerTexts(), ["notes", "orders"]);
  await look("own-topics");
  await follow("orders");
  await shows(".record", "order-59999");
  await follow("Partitions and configs");
  await shows("[data-key=orders-5]", "12,000");
  assert.equal(await page.getByText("Change a config").isVisible(), false);
  await look("own-topic");
  await follow("Groups");
  await shows("tr", /^billing.*orders.*59,990$/);
  assert.equal(await page.locator("tbody tr").count(), 1);
  await follow("billing");
  await shows(".tile", "59,990");
  await follow("Transactions");
  await shows("p", "No transactional ids to show.");
  assert.doesNotMatch((await Promise.all(responses)).join(), /payments|payroll|wide|__consumer|admin|AUTHORIZATION/);

  await page.goto(`${url}#/nodes`);
  await shows("p", "It needs Describe permission on the cluster.");
  await page.goto(`${url}#/topics/payments`);
  await shows(".notice", "User:alice needs READ permission on topic payments.");
  await look("denied-topic");
}

const parts = new Map(Object.entries({ browse, produce, offline, restricted }));
withPage(url, parts.get(part) ?? assert.fail(part), { httpCredentials: { username, password } });
