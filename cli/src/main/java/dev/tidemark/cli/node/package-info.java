/**
 * The {@code server}, {@code format} and {@code random-uuid} commands, and the code that runs nodes
 * in this process.
 */
@NullMarked
package dev.tidemark.cli.node;

import org.jspecify.annotations.NullMarked;
