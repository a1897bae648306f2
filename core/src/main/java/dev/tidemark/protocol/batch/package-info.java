/** Record batches: their headers, validation, compression and filtering. */
@NullMarked
package dev.tidemark.protocol.batch;

import org.jspecify.annotations.NullMarked;
