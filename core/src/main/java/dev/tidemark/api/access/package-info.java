/** The permissions that each API requires, and how it reports a denial. */
@NullMarked
package dev.tidemark.api.access;

import org.jspecify.annotations.NullMarked;
