/** Requests from a broker's coordinators to other brokers. */
@NullMarked
package dev.tidemark.peer;

import org.jspecify.annotations.NullMarked;
