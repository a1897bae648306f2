/** The simulator: runs a cluster of brokers in the virtual environment. */
@NullMarked
package dev.tidemark.sim;

import org.jspecify.annotations.NullMarked;
