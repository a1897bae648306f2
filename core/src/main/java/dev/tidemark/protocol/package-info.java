/**
 * Kafka's wire format. Only this package and those below it use the kafka-clients classes that
 * Kafka relocates between minor versions.
 */
@NullMarked
package dev.tidemark.protocol;

import org.jspecify.annotations.NullMarked;
