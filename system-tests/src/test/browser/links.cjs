// Usage: links.cjs URL STAGE MARKUP   Checks the pages of links at one stage of LinkDashboardIT.

const { userOf, withPage } = require("./browser.cjs");

const [url, stage, markup] = process.argv.slice(2);

/** @typedef {import("playwright-core").Page} Page */

/** @param {Page} page */
async function behind(page) {
  const { follow, shows, look } = userOf(page);
  await follow("Links");
  await shows('[data-key=source] [data-label="Catches up in"]', /\d (s|min)$/);
  await shows("[data-key=source] [data-label=State]", "copying");
  await look("links");
  await follow("source");
  await shows(".tile", /^Lag[\d.]+ s/);
  await shows(".tile", /^Copied[\d.]+%$/);
  await shows(".tile", /^Catches up in[\d.]+ (s|min)$/);
  await shows("tbody tr:first-child", /^orders-0copying[\d,]+2,001[\d,.]+ s$/);
  await shows("[data-label=Groups]", markup);
  await look("link");
  await page.getByLabel("Filter mirrors").fill("audit");
  await shows("tbody tr:first-child", /^audit-0copying/);
}

/** @param {Page} page */
async function stopped(page) {
  const { follow, shows, look } = userOf(page);
  await follow("Links");
  await shows("[data-key=source] [data-label=State]", "source-gone");
  await follow("source");
  await shows("tbody tr:first-child", /^orders-0source-gone.*The mirror keeps its records/);
  await shows(".tile", /^Catches up in–$/);
  await look("link-stopped");
  await page.goto(url.replace(/#.*/, `#/links/${encodeURIComponent(markup)}`));
  await shows("[role=alert]", `There is no link ${markup}.`);
  await look("link-missing");
}

withPage(url, stage === "behind" ? behind : stopped);
