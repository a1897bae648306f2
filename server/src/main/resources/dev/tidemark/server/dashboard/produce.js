// The form that writes one record to a topic.

import { request } from "./api.js";
import { confirmation } from "./changes.js";
import { button, h, number, set } from "./dom.js";
import { link } from "./router.js";
import { session } from "./session.js";
import { input, labeled, select } from "./widgets.js";

/** A key or value, and how its text becomes bytes. */
class ContentField {
  /** @param {string} title @param {number} rows @param {string} nullName what to call the format without content */
  constructor(title, rows, nullName) {
    this.text = /** @type {HTMLTextAreaElement} */ (set(h("textarea"), { rows, spellcheck: "false" }));
    this.format = select({ text: "Text", base64: "Base64", null: nullName });
    this.format.onchange = () => {
      this.text.disabled = this.format.value === "null";
    };
    this.element = h("div.pair", labeled(title, this.text), labeled(`${title} format`, this.format));
  }

  content() {
    return { text: this.text.disabled ? null : this.text.value, base64: this.format.value === "base64" };
  }
}

class HeaderFields {
  /** @type {Set<{key: HTMLInputElement, value: HTMLInputElement}>} */
  #rows = new Set();
  element = h("div.stack");
  adder = button("Add a header", () => this.#add());

  #add() {
    const fields = { key: input({ required: "" }), value: input({}) };
    const remove = () => {
      this.#rows.delete(fields);
      row.remove();
      this.#onChanged();
      this.adder.focus();
    };
    const row = h(
      "div.seek",
      labeled("Header name", fields.key),
      labeled("Header value", fields.value),
      button("Remove", remove, { about: "header" }),
    );
    this.#rows.add(fields);
    this.element.append(row);
    this.#onChanged();
    fields.key.focus();
  }

  /** Withdraws the form's preview, as typing does. */
  #onChanged() {
    this.element.dispatchEvent(new Event("input", { bubbles: true }));
  }

  entries() {
    return [...this.#rows].map(({ key, value }) => ({ key: key.value, value: value.value }));
  }
}

/**
 * Returns the form's panel, and the place of its button, which appears only for a user who may write.
 * @param {string} topic @param {() => void} onWritten
 */
export function produceForm(topic, onWritten) {
  const key = new ContentField("Key", 1, "Null");
  const value = new ContentField("Value", 6, "Tombstone");
  const headers = new HeaderFields();
  const partition = input({ type: "number", min: 0, placeholder: "By key" });
  key.text.placeholder = "Empty for no key";
  const form = h(
    "form.stack",
    key.element,
    value.element,
    headers.element,
    h("div.row.ends", headers.adder, labeled("To partition", partition), h("button", "Preview")),
  );
  const read = () => ({
    query: { topic, ...(partition.value ? { partition: partition.value } : {}) },
    body: JSON.stringify({
      key: key.text.value ? key.content() : null,
      value: value.content(),
      headers: headers.entries(),
    }),
  });
  /** @param {Change} change */
  const onApplied = ({ outcome }) => {
    onWritten();
    const place = `partition ${outcome.partition} at offset ${number(outcome.offset)}`;
    return [h("p.good", "Written to ", link(place, ["topics", topic], outcome), ".")];
  };
  const panel = h(
    "section.card.produce",
    h("h2", "Produce a record"),
    form,
    confirmation(form, "produce", read, onApplied),
  );
  panel.hidden = true;

  const toggle = button(
    "Produce a record",
    () => {
      panel.hidden = !panel.hidden;
      toggle.ariaExpanded = String(!panel.hidden);
      if (!panel.hidden) key.text.focus();
    },
    { primary: true },
  );
  toggle.ariaExpanded = "false";
  const opener = h("div.contents");
  if (session.changes) {
    request("api/topic", { name: topic }).then(
      ({ data }) => data.mayWrite && opener.append(toggle),
      () => opener.append(toggle), // the preview then names the problem
    );
  }
  return { opener, panel };
}
