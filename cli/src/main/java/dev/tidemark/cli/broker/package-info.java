/** {@code broker} and {@code log-dirs}. */
@NullMarked
package dev.tidemark.cli.broker;

import org.jspecify.annotations.NullMarked;
