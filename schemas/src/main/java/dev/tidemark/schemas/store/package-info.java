/** The contents of the topic {@code _schemas}, and the one way to change them. */
@NullMarked
package dev.tidemark.schemas.store;

import org.jspecify.annotations.NullMarked;
