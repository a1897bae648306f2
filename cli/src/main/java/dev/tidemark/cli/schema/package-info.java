/** {@code tidemark schema}, and the options of other commands that use schemas. */
@NullMarked
package dev.tidemark.cli.schema;

import org.jspecify.annotations.NullMarked;
