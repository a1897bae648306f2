/** The {@code user} commands. */
@NullMarked
package dev.tidemark.cli.user;

import org.jspecify.annotations.NullMarked;
