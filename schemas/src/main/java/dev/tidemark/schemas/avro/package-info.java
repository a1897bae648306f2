/** Avro schemas and records. */
@NullMarked
package dev.tidemark.schemas.avro;

import org.jspecify.annotations.NullMarked;
