/** Moving a replica to another log directory. */
@NullMarked
package dev.tidemark.partition.move;

import org.jspecify.annotations.NullMarked;
