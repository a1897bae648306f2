// The form that says which records to show. It keeps that in the address.

import { h, localIso, parseTime } from "./dom.js";
import { changeQuery, currentRoute } from "./router.js";
import { input, labeled, select } from "./widgets.js";

/** What a cursor is over, and where it starts. */
export function cursorQuery() {
  const { partition, offset, timestamp, search, tail, aborted } = currentRoute().query;
  const start = tail ? {} : { offset, timestamp };
  const query = { partition: partition === "all" ? "" : partition, search, aborted, ...start };
  return /** @type {Record<string, string>} */ (Object.fromEntries(Object.entries(query).filter(([, value]) => value)));
}

export class SeekForm {
  search = input({ type: "search", maxlength: 300, placeholder: "Text in a key, value or header" });
  partition = input({ type: "number", min: 0, placeholder: "All" });
  start = select({ newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" });
  offset = input({ type: "number", min: 0, required: "" });
  // A native date field would show 12-hour times in some locales, and accept no time pasted from a log.
  time = input({ placeholder: "YYYY-MM-DD hh:mm:ss", required: "" });
  aborted = select({ hide: "Hide", show: "Show" });
  #shownQuery = "";

  /** @param {() => void} onSubmit runs before the address changes, and also if it stays the same */
  constructor(onSubmit) {
    const { search, partition, start, offset, time, aborted } = this;
    this.element = /** @type {HTMLFormElement} */ (
      h(
        "form.finder",
        labeled("Search", search),
        labeled("Partition", partition),
        labeled("Start at", start),
        labeled("From offset", offset),
        labeled("From time", time),
        labeled("Aborted records", aborted),
        h("button", "Read"),
      )
    );
    start.onchange = () => {
      this.#showFields();
      if (offset.disabled && time.disabled) this.element.requestSubmit();
    };
    aborted.onchange = () => this.element.requestSubmit();
    time.oninput = () =>
      time.setCustomValidity(
        parseTime(time.value) >= 0 ? "" : "Use local time, as in 2030-12-31 23:59, or add Z for UTC.",
      );
    this.element.onsubmit = (event) => {
      event.preventDefault();
      onSubmit();
      changeQuery({
        search: search.value,
        partition: partition.value,
        offset: start.value === "oldest" ? 0 : offset.disabled ? "" : offset.value,
        timestamp: time.disabled ? "" : parseTime(time.value),
        aborted: aborted.value === "show" ? "show" : "",
        ...(start.value === "newest" ? {} : { tail: "" }),
      });
    };
    this.showAddress();
  }

  /** Leaves what the user is typing alone, unless the address has changed. */
  showAddress() {
    const query = cursorQuery();
    if (this.#shownQuery === JSON.stringify(query)) return;
    this.#shownQuery = JSON.stringify(query);
    const { partition = "", offset = "", timestamp, search = "", aborted = "hide" } = query;
    this.search.value = search;
    this.partition.value = partition;
    this.start.value = offset === "0" ? "oldest" : offset ? "offset" : timestamp ? "time" : "newest";
    this.aborted.value = aborted;
    this.offset.value = offset;
    this.time.value = timestamp ? localIso(Number(timestamp)).replace("T", " ") : "";
    this.time.setCustomValidity("");
    this.#showFields();
  }

  /** The style sheet hides a disabled field. */
  #showFields() {
    this.offset.disabled = this.start.value !== "offset";
    this.time.disabled = this.start.value !== "time";
  }
}
