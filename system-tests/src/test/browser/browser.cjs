// Opens a page in headless Chromium: the one in $CHROMIUM, or `chromium` on the PATH.

const assert = require("node:assert/strict");
const { execSync } = require("node:child_process");
const { chromium } = require("playwright-core");

const DESKTOP = { width: 1280, height: 900 };
const PHONE = { width: 360, height: 740 };

/**
 * Fails on script errors, policy violations and requests to any other origin.
 * @param {string} url
 * @param {(page: import("playwright-core").Page) => Promise<void>} test
 * @param {import("playwright-core").BrowserContextOptions} options
 */
exports.withPage = async (url, test, options = {}) => {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? execSync("command -v chromium").toString().trim(),
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--host-resolver-rules=MAP log.example.com 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1",
    ],
  });
  const page = await browser.newPage({
    viewport: DESKTOP,
    reducedMotion: "reduce",
    timezoneId: "Europe/Berlin",
    ...options,
  });
  /** @type {string[]} */
  const problems = [];
  page.on("pageerror", (error) => problems.push(error.stack ?? error.message));
  page.on("console", (message) => message.text().includes("Security Policy") && problems.push(message.text()));
  page.on("request", (request) => request.url().startsWith(new URL(url).origin) || problems.push(request.url()));
  try {
    await page.goto(url);
    await test(page);
    assert.deepEqual(problems, []);
  } catch (error) {
    console.error(problems, await page.locator("body").innerText());
    throw error;
  } finally {
    await browser.close();
  }
};

/** What a user does, all by keyboard. @param {import("playwright-core").Page} page */
exports.userOf = (page) => ({
  /** @param {string} name */
  press: (name) => page.getByRole("button", { name, exact: true, disabled: false }).press("Enter"),
  /**
   * Returns when the link's page has opened. Until then, the next step could find a match on the old page.
   * @param {string | RegExp} name
   */
  async follow(name) {
    const link = page.getByRole("link", { name, exact: true }).first();
    const leavesPage = await link.evaluate((one) => /** @type {HTMLAnchorElement} */ (one).href !== location.href);
    const oldContent = await page
      .locator("#page > *")
      .first()
      .evaluateHandle((first) => first);
    await link.press("Enter");
    if (leavesPage) await page.waitForFunction((content) => !content.isConnected, oldContent);
  },
  /** @param {string} selector @param {string | RegExp} hasText */
  shows: (selector, hasText) => page.locator(selector).filter({ hasText, visible: true }).first().waitFor(),

  /**
   * Takes a light screenshot on a desktop and a dark one on a phone. Neither may scroll sideways or hold users' markup.
   * @param {string} name @param {() => Promise<void>} check runs in both
   */
  async look(name, check = async () => {}) {
    await page.locator("[aria-busy]:visible").first().waitFor({ state: "detached" });
    for (const [screen, size, colorScheme] of /** @type {const} */ ([
      ["phone", PHONE, "dark"],
      ["desktop", DESKTOP, "light"],
    ])) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
      await page.screenshot({ path: `target/screenshots/${name}-${screen}.png`, fullPage: true });
      const [width, background] = await page.evaluate(() => [
        document.documentElement.scrollWidth,
        getComputedStyle(document.body).backgroundColor,
      ]);
      assert.equal(width, size.width, `the width of ${name}`);
      assert.equal(Number(/\d+/.exec(String(background))) < 128, colorScheme === "dark");
      await check();
    }
    assert.equal(await page.locator("b").count(), 0);
  },
});
