// Says which schema a record's key or value was decoded with.

import { request } from "./api.js";
import { h, messageOf } from "./dom.js";
import { link } from "./router.js";

/**
 * Equal schemas share an id, so this prefers the topic's own subject.
 * @param {RecordSchema} schema @param {string} usualSubject @returns {Promise<SchemaUsage | undefined>}
 */
export async function subjectOf(schema, usualSubject) {
  /** @type {{data: SchemaUsage[]}} */
  const { data } = await request("api/schema-usage", { id: schema.id ?? schema.guid ?? "" });
  return data.find(({ subject }) => subject === usualSubject) ?? data[0];
}

/** @param {RecordSchema} schema @param {string} usualSubject */
export function schemaNote(schema, usualSubject) {
  const note = h("small", schema.message && `${schema.message} · `, `schema ${schema.id ?? schema.guid}`);
  subjectOf(schema, usualSubject).then(
    (found) =>
      found &&
      note.append(
        " · ",
        link(`${found.subject}, version ${found.version}`, ["schemas", found.subject], { version: found.version }),
      ),
    (error) => note.append(` · Its subject is unknown: ${messageOf(error)}`),
  );
  return note;
}
