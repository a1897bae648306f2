/** Where each leader epoch starts in a log. */
@NullMarked
package dev.tidemark.log.epoch;

import org.jspecify.annotations.NullMarked;
