/**
 * The leader and follower roles of a replica, with the ISR, high watermark and acknowledgements.
 */
@NullMarked
package dev.tidemark.replica;

import org.jspecify.annotations.NullMarked;
