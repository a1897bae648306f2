// Usage: schemas.cjs URL USER PASSWORD PART   Uses the subjects and records of SchemaConsoleIT.

const assert = require("node:assert/strict");
const { userOf, withPage } = require("./browser.cjs");

const [url, username, password, part] = process.argv.slice(2);

/** @typedef {import("playwright-core").Page} Page */

/** @param {Page} page */
async function records(page) {
  const { press, follow, shows, look } = userOf(page);
  /** @param {string} label @param {string} value */
  const fill = (label, value) => page.getByLabel(label, { exact: true }).fill(value);
  /** @param {string} text */
  const open = (text) => page.locator(".record summary", { hasText: text }).first().press("Enter");

  await page.goto(`${url}#/topics/orders`);
  await shows(".record", /Avro\{"id":9007199254740993,/);
  await open("unknown");
  await shows(".whole", "were not decoded. Schema 999 not found.");
  await open("9007199254740993");
  await shows(".whole", "orders-value, version 2");
  await shows(".whole pre", '"id": 9007199254740993');
  await look("decoded");

  // Neither the field's name nor the number's digits are in the record's bytes.
  await fill("Search", '"id": 9007199254740993');
  await press("Read");
  await shows("small", "1 record found.");
  await open("9007199254740993");
  await press("Edit a copy");
  await shows("h2", "Produce a record");
  const copied = await page.getByLabel("Value", { exact: true }).inputValue();
  await fill("Value", copied.replace("9007199254740993", '"many"'));
  await press("Preview");
  await shows(".notice", /does not fit schema \d+ of 'orders-value'.*id/);
  await fill("Value", copied.replace("<b>Ada</b>", "Grace"));
  await press("Preview");
  await shows("pre", /with schema \d+ of orders-value/);
  await look("produce-with-schema");
  await press("Apply");
  await follow(/^partition \d at offset/);
  await shows(".record", /Avro\{"id":9007199254740993,"customer":"Grace"/);

  await page.goto(`${url}#/topics/clicks`);
  await shows("p", "This topic has no records.");
  await press("Produce a record");
  assert.equal(await page.getByLabel("Value format").inputValue(), "schema", "the topic's subject is preselected");
  await fill("Value message type", "shop.View");
  await fill("Value", '{"page": "/cart"}');
  await press("Preview");
  await press("Apply");
  await open("/cart");
  await shows(".whole", /Protobuf.*View.*clicks-value, version 2/);
}

/** @param {Page} page */
async function subjects(page) {
  const { press, follow, shows, look } = userOf(page);
  await follow("Schemas");
  await shows("tr", /^orders-valueAvroorders2/);
  assert.deepEqual(await page.locator("[data-label=Subject]").allInnerTexts(), ["clicks-value", "orders-value"]);
  await look("subjects");
  await follow("orders-value");
  await shows(".source", '{"name": "id", "type": "long"},');
  await shows(".tile", "Backward");
  await look("subject");

  await press("Changes since version 1");
  await shows("h2", "Changes from version 1 to 2");
  assert.deepEqual(await page.locator("del code").allInnerTexts(), ['    {"name": "quantity", "type": "int"},']);
  assert.deepEqual(await page.locator("ins code").allInnerTexts(), [
    '    {"name": "quantity", "type": "long"},',
    '    {"name": "note", "type": ["null", "string"], "doc": "<b>optional</b>", "default": null}',
  ]);
  await look("subject-changes");
  await page.getByLabel("Version", { exact: true }).selectOption("Version 1");
  await shows("h2", /^Version 1$/);

  await page.goto(`${url}#/schemas/clicks-value?version=1&compare=2`);
  await shows("ins", "message View");
  await look("protobuf-changes");

  await page.goto(`${url}#/schemas/salaries-value`);
  await shows(".notice", "needs DESCRIBE permission on topic salaries");
}

/** @param {Page} page */
async function lostTail(page) {
  const { follow, shows } = userOf(page);
  await follow("Lost tails");
  await follow(/salaries-0/);
  await shows(".record", /JSON Schema\{"amount":\s?7\}/);
  await follow("Schemas");
  await follow("a/b +?%<b>");
  await shows(".source", '"string"');
}

const parts = new Map(Object.entries({ records, subjects, lostTail }));
withPage(url, parts.get(part) ?? assert.fail(part), { httpCredentials: { username, password } });
