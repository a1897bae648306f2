/** What a leader knows of its followers, and what it proposes to the controller. */
@NullMarked
package dev.tidemark.replica.isr;

import org.jspecify.annotations.NullMarked;
