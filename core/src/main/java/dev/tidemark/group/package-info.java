/** Consumer groups: Kafka's group coordinator on top of Tidemark's offsets partitions. */
@NullMarked
package dev.tidemark.group;

import org.jspecify.annotations.NullMarked;
