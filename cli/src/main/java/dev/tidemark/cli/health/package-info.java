/** The checks of {@code doctor} and the predictions of {@code catch-up}. */
@NullMarked
package dev.tidemark.cli.health;

import org.jspecify.annotations.NullMarked;
