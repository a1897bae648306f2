/** The values that all parts of the schema registry share. See docs/develop/schemas.md. */
@NullMarked
package dev.tidemark.schemas;

import org.jspecify.annotations.NullMarked;
