/** {@code server}, {@code format} and {@code random-uuid}, and running nodes in this process. */
@NullMarked
package dev.tidemark.cli.node;

import org.jspecify.annotations.NullMarked;
