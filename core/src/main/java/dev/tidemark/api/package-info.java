/** Policies that request handlers share, such as the lease check and forwarding. */
@NullMarked
package dev.tidemark.api;

import org.jspecify.annotations.NullMarked;
