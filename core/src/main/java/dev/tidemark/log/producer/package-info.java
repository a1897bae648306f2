/** The sequence numbers and open transactions of a log's producers. */
@NullMarked
package dev.tidemark.log.producer;

import org.jspecify.annotations.NullMarked;
