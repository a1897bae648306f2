/** The actions behind the dashboard's buttons and tours in {@code tidemark dev}. */
@NullMarked
package dev.tidemark.cli.dev;

import org.jspecify.annotations.NullMarked;
