/** JSON Schema and its records. */
@NullMarked
package dev.tidemark.schemas.json;

import org.jspecify.annotations.NullMarked;
