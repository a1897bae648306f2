/** Clients that put load on brokers. They know addresses, but not how the brokers were started. */
@NullMarked
package dev.tidemark.bench.load;

import org.jspecify.annotations.NullMarked;
