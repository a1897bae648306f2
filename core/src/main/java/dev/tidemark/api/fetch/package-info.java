/** Handlers for the read APIs, which consumers and followers use. */
@NullMarked
package dev.tidemark.api.fetch;

import org.jspecify.annotations.NullMarked;
