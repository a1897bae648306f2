// Usage: decoded.cjs URL USER PASSWORD TOPIC:ID...   Waits until each topic's page shows a decoded record with that id.

const { userOf, withPage } = require("./browser.cjs");

const [url, username, password, ...records] = process.argv.slice(2);

withPage(
  url,
  async (page) => {
    for (const [topic, id] of records.map((record) => record.split(":"))) {
      await page.goto(`${url}#/topics/${topic}`);
      await userOf(page).shows("h1", topic);
      await userOf(page).shows(".record", `{"id":"${id}"`);
    }
  },
  { httpCredentials: { username, password }, ignoreHTTPSErrors: true },
);
