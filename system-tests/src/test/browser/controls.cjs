// Usage: controls.cjs URL   Expects orders-0 on brokers 2, 3 and 1, with one record.

const assert = require("node:assert/strict");
const { userOf, withPage } = require("./browser.cjs");

const [url] = process.argv.slice(2);

withPage(url.split("#")[0], async (page) => {
  const { press, shows, look } = userOf(page);
  const orders = "[data-key=orders-0]";

  await shows("#tour", "open the console address");
  assert.equal(await page.getByRole("button", { name: "Kill" }).count(), 0);
  await page.goto(url);

  await page.getByLabel("Filter partitions").fill("orders");
  await press("Hold broker 3 of orders-0");
  await shows(orders, "held");
  assert.equal(await page.locator(":focus").innerText(), "Release", "an update keeps the focus");
  await press("Produce acks=1 to orders-0");
  await shows(orders, "HW 1 · LEO 2");
  await shows(orders, "lag 1");
  await look("held");
  await press("Step broker 3 of orders-0");
  await shows(orders, "HW 1 · LEO 2 · held");
  await press("Release broker 3 of orders-0");
  await shows(orders, "HW 2 · LEO 2");
  await press("Elect broker 3 of orders-0");
  await shows("#timeline", "Broker 3 was elected leader");
  await press("Kill broker 3");
  await shows("#brokers", "Fenced");
  // The 50 partitions of the offsets topic must not push this event out.
  await page.locator("#timeline .item", { hasText: /Broker 3 left the ISR.*orders-0 · epoch/ }).waitFor();
  await page.getByLabel("Filter partitions").clear();
  await shows("#internal", /\d+ internal partitions.*under-replicated/);
  assert.doesNotMatch(await page.locator("#partitions").innerText(), /__/);
  await shows("#problems .finding", /broker 3/i);
  await press("Restart broker 3");
  await shows(".tile", /^Under-replicated0$/);

  await page.context().setOffline(true);
  await shows("#status", "Health unknown");
  await shows("#page", "out of date");
  await page.context().setOffline(false);
  await page.locator("#lost").waitFor({ state: "hidden" });
});
