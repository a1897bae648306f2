/** Decodes requests within limits on their size and cost, and large ones in slices. */
@NullMarked
package dev.tidemark.protocol.request;

import org.jspecify.annotations.NullMarked;
