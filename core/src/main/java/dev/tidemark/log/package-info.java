/**
 * The log of one partition: segments, indexes, leader epochs, producer state, recovery, retention
 * and compaction.
 */
@NullMarked
package dev.tidemark.log;

import org.jspecify.annotations.NullMarked;
