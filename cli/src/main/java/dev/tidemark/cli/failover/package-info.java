/** Plans, runs and rehearses failovers. */
@NullMarked
package dev.tidemark.cli.failover;

import org.jspecify.annotations.NullMarked;
