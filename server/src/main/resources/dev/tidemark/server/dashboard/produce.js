// The form that writes one record to a topic.

import { request } from "./api.js";
import { confirmation } from "./changes.js";
import { button, h, number, plural, set, toast } from "./dom.js";
import { subjectOf } from "./record-schema.js";
import { indented } from "./record-text.js";
import { link } from "./router.js";
import { session } from "./session.js";
import { input, labeled, select } from "./widgets.js";

/** A key or value, and how its text becomes bytes. */
class ContentField {
  subject = input({ required: "" });
  message = input({ placeholder: "The first" });
  isProtobuf = false;

  /** @param {string} topic @param {Field} field */
  constructor(topic, field) {
    const [title, rows, nullName] = field === "key" ? ["Key", 1, "Null"] : ["Value", 8, "Tombstone"];
    this.field = field;
    this.usualSubject = `${topic}-${field}`;
    this.subject.value = this.usualSubject;
    this.text = /** @type {HTMLTextAreaElement} */ (set(h("textarea"), { rows, spellcheck: "false" }));
    this.format = select({
      text: "Text",
      ...(session.schemas ? { schema: "JSON with a schema" } : {}),
      base64: "Base64",
      null: nullName,
    });
    this.format.onchange = () => this.#showFields();
    this.subject.oninput = () => {
      this.isProtobuf = true; // it may be
      this.#showFields();
    };
    const options = Object.entries({ format: this.format, subject: this.subject, "message type": this.message });
    this.element = h(
      "div.pair",
      labeled(title, this.text),
      h("div.stack", ...options.map(([name, box]) => labeled(`${title} ${name}`, box))),
    );
    this.#showFields();
  }

  /** The style sheet hides a disabled input. */
  #showFields() {
    this.text.disabled = this.format.value === "null";
    this.subject.disabled = this.format.value !== "schema";
    this.message.disabled = this.subject.disabled || !this.isProtobuf;
  }

  /** Chooses the topic's subject if it has one, since its consumers could not read plain text. */
  async preferSchema() {
    /** @type {{data: PageData["subjects"]}} */
    const { data } = await request("api/subjects", { filter: this.usualSubject });
    const own = data.rows.find(({ subject }) => subject === this.usualSubject);
    if (!own) return;
    this.format.value = "schema";
    this.isProtobuf = own.type === "PROTOBUF";
    this.#showFields();
  }

  /** @param {LogRecord} record */
  async copy(record) {
    const [text, base64, schema] = [record[this.field], record[`${this.field}Base64`], record[`${this.field}Schema`]];
    if (schema) this.subject.value = (await subjectOf(schema, this.usualSubject))?.subject ?? this.usualSubject;
    this.text.value = base64 ?? (schema ? indented(text ?? "") : (text ?? ""));
    this.format.value = schema ? "schema" : base64 ? "base64" : text === null ? "null" : "text";
    this.message.value = schema?.message ?? "";
    this.isProtobuf = schema?.type === "PROTOBUF";
    this.#showFields();
  }

  content() {
    const { text, format, subject, message } = this;
    return {
      text: text.disabled ? null : text.value,
      base64: format.value === "base64",
      subject: subject.disabled ? null : subject.value.trim(),
      message: (!message.disabled && message.value.trim()) || null,
    };
  }
}

class HeaderFields {
  /** @type {Set<{key: HTMLInputElement, value: HTMLInputElement}>} */
  #rows = new Set();
  element = h("div.stack");
  adder = button("Add a header", () => this.#add("", "").focus());

  /** @param {string} key @param {string} value */
  #add(key, value) {
    const fields = { key: input({ required: "", value: key }), value: input({ value }) };
    const remove = () => {
      this.#rows.delete(fields);
      row.remove();
      withdrawPreview(this.element);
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
    withdrawPreview(this.element);
    return fields.key;
  }

  /** Returns how many headers it has left out, since the form holds only one line of text for each. @param {LogRecord} record */
  copy({ headers }) {
    const texts = headers.filter(({ key, value }) => key && typeof value === "string" && !/[\r\n]/.test(key + value));
    this.#rows.clear();
    this.element.replaceChildren();
    for (const { key, value } of texts) this.#add(key ?? "", value ?? "");
    return headers.length - texts.length;
  }

  entries() {
    return [...this.#rows].map(({ key, value }) => ({ key: key.value, value: value.value }));
  }
}

/** Acts as typing does. @param {HTMLElement} inForm */
const withdrawPreview = (inForm) => inForm.dispatchEvent(new Event("input", { bubbles: true }));

export class ProduceForm {
  /** The place of the form's button, which appears only for a user who may write. */
  opener = h("div.contents");
  mayWrite = false;
  #headers = new HeaderFields();
  #partition = input({ type: "number", min: 0, placeholder: "By key" });
  #toggle = button("Produce a record", () => this.#show(Boolean(this.panel.hidden)), { primary: true });

  /** @param {string} topic @param {() => void} onWritten */
  constructor(topic, onWritten) {
    this.topic = topic;
    this.key = new ContentField(topic, "key");
    this.value = new ContentField(topic, "value");
    this.key.text.placeholder = "Empty for no key";
    const form = h(
      "form.stack",
      this.key.element,
      this.value.element,
      this.#headers.element,
      h("div.row.ends", this.#headers.adder, labeled("To partition", this.#partition), h("button", "Preview")),
    );
    /** @param {Change} change */
    const onApplied = ({ outcome }) => {
      onWritten();
      const place = `partition ${outcome.partition} at offset ${number(outcome.offset)}`;
      return [h("p.good", "Written to ", link(place, ["topics", topic], outcome), ".")];
    };
    this.panel = h(
      "section.card.produce",
      h("h2", "Produce a record"),
      form,
      confirmation(form, "produce", () => this.#read(), onApplied),
    );
    this.#show(false);
    if (session.changes) this.#prepare();
  }

  /** The record browser reports a topic that cannot be described. Without the registry, the formats stay at text. */
  async #prepare() {
    const topic = await request("api/topic", { name: this.topic }).catch(() => null);
    if (!topic?.data.mayWrite) return;
    if (session.schemas) await Promise.allSettled([this.key.preferSchema(), this.value.preferSchema()]);
    this.mayWrite = true;
    this.opener.append(this.#toggle);
  }

  /** @param {boolean} isOpen */
  #show(isOpen) {
    this.panel.hidden = !isOpen;
    this.#toggle.ariaExpanded = String(isOpen);
    if (isOpen) this.key.text.focus();
  }

  /** Opens the form with a record's content. @param {LogRecord} record */
  async copy(record) {
    await Promise.all([this.key.copy(record), this.value.copy(record)]);
    const omitted = this.#headers.copy(record);
    withdrawPreview(this.key.element);
    this.#show(true);
    if (omitted) toast(`The copy leaves out ${plural(omitted, "header")} that the form cannot hold as text.`);
  }

  #read() {
    const { topic, key, value } = this;
    const partition = this.#partition.value;
    return {
      query: { topic, ...(partition ? { partition } : {}) },
      body: JSON.stringify({
        key: key.text.value ? key.content() : null,
        value: value.content(),
        headers: this.#headers.entries(),
      }),
    };
  }
}
