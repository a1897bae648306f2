/** Turns the measurements of a node into Prometheus metrics. */
@NullMarked
package dev.tidemark.server.metrics;

import org.jspecify.annotations.NullMarked;
