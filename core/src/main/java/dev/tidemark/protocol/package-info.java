/**
 * Kafka's wire format. Only this package uses the kafka-clients classes that Kafka relocates
 * between minor versions.
 */
@NullMarked
package dev.tidemark.protocol;

import org.jspecify.annotations.NullMarked;
