// A cursor over a topic: a range of offsets in each partition, and the matching records in it.
// Browsing, search and the live tail all widen these ranges, one step of the broker at a time.

import { request } from "./api.js";

/** Beyond this, records are dropped at the other end, and are read again when the user turns back. */
const MAX_RECORDS = 500;
/** A step waits for brokers that do not respond, one after the other. */
const TIMEOUT_MS = 30_000;

/** One partition's part of a cursor. All ends are exclusive. */
class Range {
  /** By offset. @type {LogRecord[]} */
  records = [];
  logStartOffset = 0;
  highWatermark = 0;

  /** @param {number} offset */
  constructor(offset) {
    this.start = offset;
    this.end = offset;
    // These do not shrink when records are dropped, so that nothing counts twice.
    this.searchedStart = offset;
    this.searchedEnd = offset;
  }

  /** @param {Direction} direction */
  offsetsLeft(direction) {
    return Math.max(0, direction === "older" ? this.start - this.logStartOffset : this.highWatermark - this.end);
  }

  /** Returns the records that it had never had. @param {StepRange} step @param {LogRecord[]} records */
  widen({ logStartOffset, highWatermark, to }, records) {
    Object.assign(this, { logStartOffset, highWatermark });
    const unseen = records.filter(({ offset }) => offset < this.searchedStart || offset >= this.searchedEnd);
    // An unclean election may have removed the end of the log.
    this.records = [...this.records, ...records].filter(({ offset }) => offset < highWatermark);
    this.records.sort((a, b) => a.offset - b.offset);
    this.start = Math.min(this.start, to);
    this.end = Math.min(highWatermark, Math.max(this.end, to));
    this.searchedStart = Math.min(this.searchedStart, this.start);
    this.searchedEnd = Math.min(highWatermark, Math.max(this.searchedEnd, this.end));
    return unseen;
  }

  /** @param {Direction} side */
  dropOne(side) {
    if (side === "older") this.start = (this.records.shift()?.offset ?? this.start - 1) + 1;
    else this.end = this.records.pop()?.offset ?? this.end;
  }
}

export class Cursor {
  /** By partition; without those that have never responded. @type {Map<number, Range>} */
  ranges = new Map();
  /** The partitions that the last step could not read. @type {StepFailure[]} */
  failures = [];
  /** Whether the last step ran out of time before it had looked at every partition. */
  isCut = false;
  /** Stays, since the records that it has affected do. */
  registryOutage = "";
  found = 0;
  unreadable = 0;
  topicId = "";
  partitionCount = 0;

  /** @param {string} topic @param {Record<string, string>} query its partition, offset, timestamp, search and aborted */
  constructor(topic, query) {
    this.topic = topic;
    this.query = query;
    /** The order of the list, and the direction in which a search goes on. @type {Direction} */
    this.onward = query.offset || query.timestamp ? "newer" : "older";
    /** @type {Direction} */
    this.back = this.onward === "older" ? "newer" : "older";
  }

  /** Returns how many records the step added. @param {Direction} direction @param {number} maxRecords @returns {Promise<number>} */
  async step(direction, maxRecords) {
    const edge = direction === "older" ? "start" : "end";
    const positions = Object.fromEntries([...this.ranges].map(([partition, range]) => [partition, range[edge]]));
    /** @type {Step} */
    const step = await request(
      "api/cursor",
      { topic: this.topic, ...this.query, direction, "max-records": maxRecords },
      { method: "POST", body: JSON.stringify({ positions }), signal: AbortSignal.timeout(TIMEOUT_MS) },
    );
    if (this.topicId && this.topicId !== step.topicId) {
      Object.assign(this, new Cursor(this.topic, this.query)); // the topic was created anew
      return this.step(this.onward, maxRecords);
    }
    const { topicId, partitionCount, failures, isCut } = step;
    Object.assign(this, { topicId, partitionCount, failures, isCut });
    this.registryOutage ||= step.registryOutage ?? "";
    for (const covered of step.ranges) {
      const range = this.ranges.get(covered.partition) ?? new Range(covered.from);
      this.ranges.set(covered.partition, range);
      const own = step.records.filter(({ partition }) => partition === covered.partition);
      for (const { problem } of range.widen(covered, own)) this[problem ? "unreadable" : "found"]++;
    }
    const all = this.records();
    const surplus = (direction === this.onward ? all.toReversed() : all).slice(MAX_RECORDS);
    for (const { partition = 0 } of surplus)
      this.ranges.get(partition)?.dropOne(direction === "older" ? "newer" : "older");
    return step.records.length;
  }

  /** Merges the partitions by timestamp, and keeps the order within each, as the broker does. */
  records() {
    const sign = this.onward === "older" ? -1 : 1;
    const ranked = [...this.ranges].flatMap(([partition, { records }]) => {
      let rank = -Infinity;
      return (sign < 0 ? records.toReversed() : records).map((record) => {
        rank = Math.max(rank, sign * record.timestamp);
        return { record, rank, partition };
      });
    });
    return ranked.sort((a, b) => a.rank - b.rank || a.partition - b.partition).map(({ record }) => record);
  }

  /** @param {(range: Range) => number} value */
  sum(value) {
    return [...this.ranges.values()].reduce((sum, range) => sum + value(range), 0);
  }

  /** In the partitions that can be read. @param {Direction} direction */
  offsetsLeft(direction) {
    return this.readable().reduce((sum, range) => sum + range.offsetsLeft(direction), 0);
  }

  readable() {
    const failed = new Set(this.failures.map(({ partition }) => partition));
    return [...this.ranges].filter(([partition]) => !failed.has(partition)).map(([, range]) => range);
  }

  /** How far a search has come. A partition that cannot be read is never done. */
  progress() {
    /** @param {Range} range */
    const unsearched = ({ searchedStart, searchedEnd, logStartOffset, highWatermark }) =>
      Math.max(0, this.onward === "older" ? searchedStart - logStartOffset : highWatermark - searchedEnd);
    const searched = this.sum((range) => range.searchedEnd - range.searchedStart);
    const readable = this.readable();
    return {
      searched,
      offsets: searched + this.sum(unsearched),
      done: readable.filter((range) => !unsearched(range)).length,
      partitions: readable.length + this.failures.length,
    };
  }
}
