/** What each API requires of its caller, and how it reports a denial. */
@NullMarked
package dev.tidemark.api.access;

import org.jspecify.annotations.NullMarked;
