/** The commands for the bucket of tiered storage. */
@NullMarked
package dev.tidemark.cli.remote;

import org.jspecify.annotations.NullMarked;
