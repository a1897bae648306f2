/** The engine behind the testkit. These classes are loaded by the engine's class loader. */
@NullMarked
package dev.tidemark.testkit.engine;

import org.jspecify.annotations.NullMarked;
