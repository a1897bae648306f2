/** The records that a decision adds to the metadata log. */
@NullMarked
package dev.tidemark.controller.decision;

import org.jspecify.annotations.NullMarked;
