/** The records that elections and truncations have removed. */
@NullMarked
package dev.tidemark.replica.losttail;

import org.jspecify.annotations.NullMarked;
