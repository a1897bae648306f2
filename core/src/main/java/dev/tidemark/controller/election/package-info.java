/** Choosing a partition's leader, ISR and ELR. */
@NullMarked
package dev.tidemark.controller.election;

import org.jspecify.annotations.NullMarked;
