// Reads and searches a partition, a bounded part at a time.

import { request } from "./api.js";

export const PAGE_SIZE = 25;
const SEARCH_RECORDS = 1000;
/** One scan reads no more than this. The user can continue it. */
const MAX_REQUESTS = 20;

/**
 * Reads until it has a page of matching records, or reaches the high watermark or its limit.
 * @param {Query} source the topic and partition
 * @param {Query} start an offset, a timestamp, or neither for the latest records
 * @param {string} search empty for all records
 * @param {() => boolean} isWanted false once the user has moved on
 * @returns {Promise<RecordPage>}
 */
export async function scan(source, start, search, isWanted) {
  /** @param {Query} from @returns {Promise<RecordPage>} */
  const read = (from) =>
    request("api/records", { ...source, ...from, "max-records": search ? SEARCH_RECORDS : PAGE_SIZE });
  let page = await read(start);
  const { offset } = page;
  const records = [];
  for (let requests = 1; ; requests++) {
    records.push(...page.records.filter((record) => !search || matches(record, search.toLowerCase())));
    const isAtEnd = page.nextOffset >= page.highWatermark || page.nextOffset === page.offset;
    if (isAtEnd || records.length >= PAGE_SIZE || requests === MAX_REQUESTS || !isWanted()) break;
    page = await read({ offset: page.nextOffset });
  }
  return {
    ...page,
    offset,
    records: records.slice(0, PAGE_SIZE),
    nextOffset: records[PAGE_SIZE]?.offset ?? page.nextOffset,
  };
}

/** Binary content is searched as Latin-1, which finds the ASCII strings in it. @param {LogRecord} record @param {string} text */
const matches = (record, text) =>
  [record, ...record.headers]
    .flatMap((one) => [one.key ?? atob(one.keyBase64 ?? ""), one.value ?? atob(one.valueBase64 ?? "")])
    .some((content) => content.toLowerCase().includes(text));
