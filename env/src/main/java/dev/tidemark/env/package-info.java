/** The ports through which the core accesses time, randomness, files and the network. */
@NullMarked
package dev.tidemark.env;

import org.jspecify.annotations.NullMarked;
