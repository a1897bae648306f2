/** Committed cluster metadata as a broker sees it, and the rules for configs and features. */
@NullMarked
package dev.tidemark.metadata;

import org.jspecify.annotations.NullMarked;
