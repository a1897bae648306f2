// Forms that change the cluster. Each shows its effect, and changes nothing until that is confirmed.

import { request } from "./api.js";
import { button, h, messageOf, parseTime, set } from "./dom.js";
import { session } from "./session.js";
import { input, labeled } from "./widgets.js";

/** Longer than the broker works on a change, so that its outcome is known. */
const TIMEOUT_MS = 90_000;

/** @param {string} kind @param {ChangeRequest} change @returns {Promise<Change>} */
const send = (kind, { query, body }) =>
  request(`api/change/${kind}`, query, {
    method: "POST",
    headers: { "Tidemark-Console": "true" },
    body,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });

/**
 * Has a form preview its change, and returns the element in which the user then confirms it.
 * @param {HTMLElement} form
 * @param {string} kind
 * @param {() => ChangeRequest} read
 * @param {(change: Change) => HTMLElement[]} onApplied
 */
export function confirmation(form, kind, read, onApplied) {
  const result = set(h("div.stack"), { role: "status" });
  let latest = 0;

  /** @param {() => Promise<HTMLElement[]>} step */
  const show = async (step) => {
    const mine = ++latest;
    result.replaceChildren(h("p.muted", "Working…"));
    const content = await step().catch((error) => [h("p.notice.bad", messageOf(error))]);
    if (mine === latest) result.replaceChildren(...content);
  };
  const preview = async () => {
    const { query, body } = read();
    const { effects, warnings, confirm } = await send(kind, { query, body });
    const apply = async () => onApplied(await send(kind, { query: { ...query, confirm }, body }));
    const applier = button("Apply", () => show(apply), { primary: true });
    return [h("pre", effects.join("\n")), ...warnings.map((text) => h("p.warn", text)), h("div.row", applier)];
  };
  form.oninput = () => show(async () => []);
  form.onsubmit = (event) => {
    event.preventDefault();
    show(preview);
  };
  return result;
}

/**
 * Returns a form that appears only if this broker allows changes.
 * @param {string} title
 * @param {string} kind
 * @param {Record<string, HTMLInputElement>} fields by label
 * @param {() => Query} query
 */
function changeForm(title, kind, fields, query) {
  if (!session.changes) return h("div.contents");
  const labels = Object.entries(fields).map(([label, field]) => labeled(label, field));
  const form = h("form.seek", ...labels, h("button", "Preview"));
  /** @param {Change} change */
  const onApplied = ({ effects }) => {
    dispatchEvent(new Event("refresh"));
    return [h("pre", effects.join("\n")), h("p.good", "Done.")];
  };
  return h(
    "details.card.change",
    h("summary", title),
    form,
    confirmation(form, kind, () => ({ query: query() }), onApplied),
  );
}

/** @param {Record<string, HTMLInputElement>} fields */
const filled = (fields) =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([name, { value }]) => (value.trim() ? [[name, value.trim()]] : [])),
  );

export function createTopicForm() {
  const topic = input({ required: "", maxlength: 249 });
  const [partitions, replicas] = [1, 2].map(() => input({ type: "number", min: 1, placeholder: "Default" }));
  const fields = { Name: topic, Partitions: partitions, Replicas: replicas };
  return changeForm("Create a topic", "create-topic", fields, () => filled({ topic, partitions, replicas }));
}

/** @param {string} topic */
export function configForm(topic) {
  const key = input({ required: "", placeholder: "retention.ms" });
  const value = input({ placeholder: "Empty for the default" });
  const query = () => ({ topic, ...filled({ key, value }) });
  return changeForm("Change a config", "topic-config", { Config: key, Value: value }, query);
}

/** @param {string} group */
export function resetForm(group) {
  const topic = input({ required: "" });
  const partition = input({ type: "number", min: 0, placeholder: "All" });
  const to = input({ required: "", placeholder: "earliest, latest, offset or time" });
  return changeForm("Reset offsets", "reset-offsets", { Topic: topic, Partition: partition, To: to }, () => {
    const timestamp = parseTime(to.value);
    return { group, ...filled({ topic, partition }), ...(timestamp >= 0 ? { timestamp } : filled({ to })) };
  });
}

/** @param {Query} tail */
export const replayForm = (tail) => changeForm("Replay these records", "replay", {}, () => tail);
