/** What all schema formats offer, and the parser that selects one. */
@NullMarked
package dev.tidemark.schemas.format;

import org.jspecify.annotations.NullMarked;
