// The record browser: it moves a cursor as the user asks, and shows how far that has come.

import { button, h, messageOf, number, plural, render, set } from "./dom.js";
import { paced, poll } from "./poll.js";
import { ProduceForm } from "./produce.js";
import { Cursor } from "./record-cursor.js";
import { RecordList } from "./record-list.js";
import { cursorQuery, SeekForm } from "./record-seek.js";
import { changeQuery, currentRoute } from "./router.js";
import { topicHeading } from "./topics.js";
import { some } from "./widgets.js";

const PAGE_RECORDS = 25;
/** A search goes on by itself for so many steps of about a second. */
const MAX_STEPS = 30;
const TAIL_POLL_MS = 1000;
const TAIL_RECORDS = 100;

const isTailing = () => Boolean(currentRoute().query.tail);

/** @type {View} */
export function recordsPage(signal, topic) {
  const producer = new ProduceForm(topic, () => browser.showProduced());
  /** @type {RecordBrowser} */
  const browser = new RecordBrowser(topic, new RecordList(topic, { isInLog: true, producer }));
  poll(signal, () => browser.advance());
  return [...topicHeading(topic, "Records", producer.opener), producer.panel, browser.element];
}

class RecordBrowser {
  form = new SeekForm(() => this.restart());
  top = h("div.stack");
  bottom = h("div.more");
  /** The records that the user is waiting for. @type {{direction: Direction, records: number, steps: number} | null} */
  wanted = null;
  /** The query that the cursor was made for. */
  key = "";
  failure = "";
  skippedOffsets = 0;

  /** @param {string} topic @param {RecordList} list */
  constructor(topic, list) {
    this.topic = topic;
    this.cursor = new Cursor(topic, {});
    this.list = list;
    this.element = h("section.card.browser", this.form.element, this.top, this.list.element, this.bottom);
    this.element.ariaBusy = "true";
  }

  restart() {
    this.key = "";
  }

  /** @param {Direction} direction */
  want(direction) {
    this.wanted = { direction, records: PAGE_RECORDS, steps: MAX_STEPS };
    dispatchEvent(new Event("refresh"));
  }

  showProduced() {
    if (this.cursor.onward === "older" && !this.cursor.query.search && !isTailing()) this.restart();
    dispatchEvent(new Event("refresh"));
  }

  /** Takes the next step, if there is one, and returns the time until the one after it. */
  async advance() {
    const query = cursorQuery();
    if (this.key !== JSON.stringify(query)) {
      this.key = JSON.stringify(query);
      this.cursor = new Cursor(this.topic, query);
      this.wanted = { direction: this.cursor.onward, records: PAGE_RECORDS, steps: isTailing() ? 1 : MAX_STEPS };
      this.skippedOffsets = 0;
      this.form.showAddress();
    }
    try {
      if (this.wanted) await this.load(this.wanted);
      else if (isTailing()) await this.follow();
    } catch (error) {
      this.failure = messageOf(error);
      this.wanted = null;
    }
    this.draw();
    if (this.wanted) return 0;
    return isTailing() ? paced(TAIL_POLL_MS, this.cursor.ranges.size) : Infinity;
  }

  /** @param {NonNullable<RecordBrowser["wanted"]>} wanted */
  async load(wanted) {
    this.failure = "";
    this.draw();
    wanted.records -= await this.cursor.step(wanted.direction, wanted.records);
    wanted.steps--;
    const isOver = wanted.records <= 0 || wanted.steps === 0 || !this.cursor.offsetsLeft(wanted.direction);
    if (isOver && this.wanted === wanted) this.wanted = null;
  }

  async follow() {
    const { cursor } = this;
    const added = await cursor.step("newer", TAIL_RECORDS);
    this.failure = "";
    // A tail that cannot keep up skips to the end, instead of falling ever further behind. A search misses nothing.
    if (added === TAIL_RECORDS && cursor.offsetsLeft("newer") > TAIL_RECORDS && !cursor.query.search) {
      const newest = new Cursor(this.topic, cursor.query);
      await newest.step("older", TAIL_RECORDS);
      for (const [partition, { start }] of newest.ranges) {
        this.skippedOffsets += Math.max(0, start - (cursor.ranges.get(partition)?.end ?? start));
      }
      this.cursor = newest;
    }
  }

  draw() {
    const { cursor, wanted, failure } = this;
    const { search = "" } = cursor.query;
    const records = cursor.records();
    const hasLoaded = cursor.topicId !== "";
    const isLive = isTailing();
    const tail = button(isLive ? "Stop live tail" : "Live tail", () =>
      changeQuery(isLive ? { tail: "" } : { tail: 1, offset: "", timestamp: "" }),
    );
    const stop = () => {
      this.wanted = null;
      this.draw();
    };
    render(
      this.top,
      failure && this.notice("failure", failure),
      ...this.failureNotices(),
      cursor.registryOutage &&
        h(
          "p.notice.warn",
          `Some records are shown and searched as bytes, since their schemas could not be read. ${cursor.registryOutage} Press Read to try again.`,
        ),
      (hasLoaded || !failure) &&
        set(
          h(
            "div.row",
            h(isLive ? "small.live" : "small", ...(hasLoaded ? this.summary(records.length) : [])),
            search && wanted && set(button("Stop", stop), { "data-key": "stop" }),
            !isLive && this.moreButton(cursor.back),
            set(tail, { "data-key": "tail" }),
          ),
          { "data-key": "status" },
        ),
    );
    this.list.show(records, hasLoaded && !wanted ? this.emptyText() : failure ? "" : "Reading…", search);
    render(this.bottom, hasLoaded && !isLive && this.moreButton(cursor.onward));
    if (hasLoaded) this.form.partition.max = String(cursor.partitionCount - 1);
    this.element.ariaBusy = wanted ? "true" : null;
  }

  /** @param {Direction} direction */
  moreButton(direction) {
    const { cursor, wanted } = this;
    const isSearch = Boolean(cursor.query.search);
    const isOnward = direction === cursor.onward;
    // Newer records can arrive at any time.
    const mayHaveMore =
      cursor.offsetsLeft(direction) > 0 ||
      cursor.failures.length > 0 ||
      (direction === "newer" && !(isSearch && isOnward));
    const text = isSearch ? `Search ${isOnward ? "further" : direction}` : `Load ${direction}`;
    const element = button(text, () => this.want(direction), { disabled: wanted !== null || !mayHaveMore });
    return set(element, { "data-key": direction });
  }

  /** @param {number} shown @returns {Child[]} */
  summary(shown) {
    const { cursor } = this;
    const order = isTailing() ? "Live, newest first" : cursor.onward === "older" ? "Newest first" : "Oldest first";
    const behind = isTailing() ? cursor.offsetsLeft("newer") : 0;
    const notes = [
      this.skippedOffsets > 0 && ` · skipped ${plural(this.skippedOffsets, "offset")} to keep up`,
      behind > 0 && ` · ${plural(behind, "offset")} behind`,
    ];
    const { searched, offsets, done, partitions } = cursor.progress();
    if (!cursor.query.search) {
      const stored = cursor.sum((range) => range.highWatermark - range.logStartOffset);
      const where = cursor.query.partition
        ? `partition ${cursor.query.partition}`
        : plural(cursor.ranges.size, "partition");
      const cut = cursor.isCut && " · some partitions have not been read yet";
      return [`${order} · ${number(shown)} shown · ${plural(stored, "offset")} in ${where}`, cut, ...notes];
    }
    return [
      h("strong", `${plural(cursor.found, "record")} found.`),
      ` ${number(done)} of ${plural(partitions, "partition")} done.`,
      ` Searched ${number(searched)} of ${plural(offsets, "offset")}.`,
      cursor.unreadable > 0 && " Some records are unreadable, and are listed instead.",
      ` ${order}`,
      shown < cursor.found && ` · ${number(shown)} shown`,
      ...notes,
    ];
  }

  emptyText() {
    const { cursor } = this;
    if (isTailing()) return "Waiting for records…";
    if (cursor.failures.length) return "Nothing to show from the partitions that could be read.";
    if (cursor.offsetsLeft(cursor.onward)) return cursor.query.search ? "No match so far." : "No record so far.";
    if (cursor.query.search) return "No record matches.";
    if (cursor.offsetsLeft("older")) return "No records from here on.";
    const mayHide = !cursor.query.aborted && cursor.sum((range) => range.highWatermark - range.logStartOffset) > 0;
    const where = cursor.query.partition ? "partition" : "topic";
    return `This ${where} has no records${mayHide ? ", or only aborted ones" : ""}.`;
  }

  failureNotices() {
    const { failures } = this.cursor;
    return [...new Set(failures.map(({ message }) => message))].map((message) => {
      const numbers = failures.filter((one) => one.message === message).map(({ partition }) => String(partition));
      return this.notice(
        message,
        `Partition${numbers.length > 1 ? "s" : ""} ${some(numbers)} could not be read. ${message}`,
      );
    });
  }

  /** @param {string} key @param {string} text */
  notice(key, text) {
    const retry = button("Retry", () => this.want(this.cursor.onward));
    return set(h("div.notice.bad.row", h("p", text), retry), { role: "alert", "data-key": key });
  }
}
