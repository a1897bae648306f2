// Usage: shows.cjs URL PATTERN...   Waits until the page shows each pattern.

const { withPage } = require("./browser.cjs");

const [url, ...patterns] = process.argv.slice(2);

withPage(url, async (page) => {
  for (const pattern of patterns) await page.getByText(new RegExp(pattern)).first().waitFor();
});
