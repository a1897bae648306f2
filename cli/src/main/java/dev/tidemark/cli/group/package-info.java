/** The {@code group} commands. */
@NullMarked
package dev.tidemark.cli.group;

import org.jspecify.annotations.NullMarked;
