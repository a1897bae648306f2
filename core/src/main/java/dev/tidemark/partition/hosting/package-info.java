/** Opening, reopening, replacing and deleting replicas, and giving them their roles. */
@NullMarked
package dev.tidemark.partition.hosting;

import org.jspecify.annotations.NullMarked;
