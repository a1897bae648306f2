/** Producer ids and the transaction coordinator (KIP-98, KIP-360, KIP-890). */
@NullMarked
package dev.tidemark.transaction;

import org.jspecify.annotations.NullMarked;
