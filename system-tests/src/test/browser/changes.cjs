// Usage: changes.cjs URL USER PASSWORD   Does a day's work in the console.

const { userOf, withPage } = require("./browser.cjs");

const [url, username, password] = process.argv.slice(2);

withPage(
  url,
  async (page) => {
    const user = userOf(page);
    /** @param {string} title @param {Record<string, string>} values @param {string} effect */
    const change = async (title, values, effect) => {
      await user.shows("summary", title);
      await page.getByText(title).press("Enter");
      for (const [label, value] of Object.entries(values)) await page.getByLabel(label, { exact: true }).fill(value);
      await user.press("Preview");
      await user.shows("pre", effect);
      await user.look(title.replaceAll(" ", "-"));
      await user.press("Apply");
      await user.shows("p", "Done.");
    };

    await user.follow("Topics");
    await change("Create a topic", { Name: "created", Partitions: "2" }, "2 partitions of 3 replicas");
    await user.follow("created");
    await user.shows("p", "This topic has no records.");
    await user.follow("Partitions and configs");
    await change("Change a config", { Config: "retention.ms", Value: "3600000" }, "604800000 -> 3600000");

    await page.goto(`${url}#/groups/billing`);
    await change("Reset offsets", { Topic: "orders", To: "2020-01-01 00:00" }, "orders-2: 1 -> 0");

    await page.goto(`${url}#/topics/orders/records`);
    await user.shows("small", "Newest first");
    await page.getByLabel("Search", { exact: true }).fill("needle");
    await user.press("Read");
    await user.shows("small", "2 records found. 3 of 3 partitions done.");
    await user.look("search-all");

    await user.follow("Moves");
    await user.shows("tr", /large-0.*MB/);
    await user.look("moves");

    await user.follow("Lost tails");
    await user.follow(/risky-0/);
    await change("Replay these records", {}, "Write 2 records");
  },
  { httpCredentials: { username, password } },
);
