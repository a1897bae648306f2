/** The {@code dev} command, and the actions behind its dashboard's buttons and tours. */
@NullMarked
package dev.tidemark.cli.dev;

import org.jspecify.annotations.NullMarked;
