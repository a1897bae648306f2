// Usage: tour.cjs URL INDEX   Takes one guided tour by keyboard and prints what it shows.

const assert = require("node:assert/strict");
const { withPage } = require("./browser.cjs");

const [url, index] = process.argv.slice(2);

withPage(url, async (page) => {
  page.setDefaultTimeout(70_000);
  const tour = page.locator("#tour");
  await tour.getByRole("button").nth(Number(index)).press("Enter");
  for (;;) {
    await tour.getByText("Working…").waitFor({ state: "hidden" });
    console.log(await tour.innerText());
    assert.equal(await tour.locator(".bad").count(), 0);
    const finished = (await tour.locator(".primary").count()) === 0;
    await page.keyboard.press("Enter");
    if (finished) break;
  }
  await tour.getByText("Guided tours").waitFor();
  await page.getByText("3 of 3", { exact: true }).waitFor();
});
