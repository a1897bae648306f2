/**
 * The interface between the testkit and the engine, whose classes tests cannot see. Internal: it
 * may change in any release.
 */
@NullMarked
package dev.tidemark.testkit.spi;

import org.jspecify.annotations.NullMarked;
