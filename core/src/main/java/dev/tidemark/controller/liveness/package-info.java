/** Brokers' sessions, heartbeats and clocks. */
@NullMarked
package dev.tidemark.controller.liveness;

import org.jspecify.annotations.NullMarked;
