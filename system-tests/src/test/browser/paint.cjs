// Usage: paint.cjs URL ROUNDS OPEN_MS PAGE...   For the benchmark's console workload.
// Prints "paint PAGE MS" for each load: from the navigation to the frame after all of the page's data.
// Then it prints "open PAGE" and leaves that page open for OPEN_MS.

const assert = require("node:assert/strict");
const { withPage } = require("./browser.cjs");

const [url, rounds, openMs, ...paths] = process.argv.slice(2);

withPage(url, async (page) => {
  await page.addInitScript(() => {
    const observer = new MutationObserver(() => {
      if (!document.querySelector("h1") || document.querySelector("[aria-busy]")) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(() => console.info(Math.round(performance.now()))));
    });
    observer.observe(document, { subtree: true, attributeFilter: ["aria-busy"] });
  });
  for (const path of paths) {
    for (let round = 0; round < Number(rounds); round++) {
      await page.evaluate((hash) => history.replaceState(null, "", hash), `#${path}`);
      const [painted] = await Promise.all([
        page.waitForEvent("console", (message) => message.type() === "info"),
        page.reload(),
      ]);
      assert.deepEqual(await page.locator("#page .notice:visible").allInnerTexts(), []);
      console.log(`paint ${path} ${painted.text()}`);
    }
    console.log(`open ${path}`);
    await page.waitForTimeout(Number(openMs));
  }
});
