// Usage: controls.cjs URL MARKUP SCREENSHOT_DIRECTORY
// Expects orders-0 on brokers 2, 3 and 1, with one record and one group that are full of MARKUP.

const assert = require("node:assert/strict");
const { withPage } = require("./browser.cjs");

const [url, markup, screenshots] = process.argv.slice(2);

withPage(url.split("#")[0], async (page) => {
  /** @param {string} name */
  const press = (name) => page.getByRole("button", { name, exact: true, disabled: false }).press("Enter");
  /** @param {string} selector @param {string} text */
  const shows = (selector, text) => page.locator(selector).getByText(text).first().waitFor();
  const orders = "[data-key=orders-0]";

  await shows("#tour", "open the dashboard address");
  assert.equal(await page.getByRole("button", { name: "Kill" }).count(), 0);
  await page.goto(url);

  await shows("#groups", markup);
  await shows("#groups", "lag 1");
  await shows("#warnings", "With one replica");
  await press("Records of orders-0");
  await shows("dialog", markup);
  assert.equal(await page.locator("dialog").getByText(markup).count(), 4);
  assert.equal(await page.locator("b").count(), 0);
  await page.screenshot({ path: `${screenshots}/records.png` });
  await page.keyboard.press("Escape");

  await press("Hold broker 3 of orders-0");
  await shows(orders, "held");
  assert.equal(await page.locator(":focus").innerText(), "Release", "an update keeps the focus");
  await press("Produce acks=1 to orders-0");
  await shows(orders, "HW 1 · LEO 2");
  await shows(orders, "lag 1");
  await press("Step broker 3 of orders-0");
  await shows(orders, "HW 1 · LEO 2 · held");
  await press("Release broker 3 of orders-0");
  await shows(orders, "HW 2 · LEO 2");
  await press("Elect broker 3 of orders-0");
  await shows("#timeline", "Broker 3 was elected leader");
  await press("Kill broker 3");
  await shows("#brokers", "Fenced");
  // The 50 partitions of the offsets topic must not push this event out.
  await page.getByLabel("Filter partitions").fill("orders");
  await page.locator("#timeline .item", { hasText: /Broker 3 left the ISR.*orders-0 · epoch/ }).waitFor();
  await page.getByLabel("Filter partitions").clear();

  const backgrounds = new Set();
  for (const colorScheme of /** @type {const} */ (["light", "dark"])) {
    await page.emulateMedia({ colorScheme });
    backgrounds.add(await page.evaluate(() => getComputedStyle(document.body).backgroundColor));
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    await page.screenshot({ path: `${screenshots}/${colorScheme}.png` });
  }
  assert.equal(backgrounds.size, 2);
  await page.setViewportSize({ width: 360, height: 740 });
  await press("Restart broker 3");
  await shows("#status", "Healthy");
  await page.screenshot({ path: `${screenshots}/phone.png`, fullPage: true });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);

  await page.context().setOffline(true);
  await shows("#lost", "Lost the broker");
  await page.context().setOffline(false);
  await shows("#status", "Healthy");
});
