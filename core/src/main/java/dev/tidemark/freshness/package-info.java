/** Read freshness: consistency levels, read points and the verification of tokens. */
@NullMarked
package dev.tidemark.freshness;

import org.jspecify.annotations.NullMarked;
