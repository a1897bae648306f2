/** Creates topics on first use. */
@NullMarked
package dev.tidemark.topic;

import org.jspecify.annotations.NullMarked;
