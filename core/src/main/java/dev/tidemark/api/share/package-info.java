/** The handlers of ShareFetch and ShareAcknowledge, and their share sessions. */
@NullMarked
package dev.tidemark.api.share;

import org.jspecify.annotations.NullMarked;
