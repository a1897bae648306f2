/**
 * Moves applications from releases of Apache Kafka to Tidemark, as docs/run/migrate.md describes.
 */
@NullMarked
package dev.tidemark.migration;

import org.jspecify.annotations.NullMarked;
