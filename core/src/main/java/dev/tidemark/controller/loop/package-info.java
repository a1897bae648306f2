/** Queuing and committing decisions. */
@NullMarked
package dev.tidemark.controller.loop;

import org.jspecify.annotations.NullMarked;
