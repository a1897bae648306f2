/** Decisions on brokers' own requests. */
@NullMarked
package dev.tidemark.controller.broker;

import org.jspecify.annotations.NullMarked;
