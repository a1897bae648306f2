/** Client quotas: which one applies to a client, and how long the client must wait. */
@NullMarked
package dev.tidemark.quota;

import org.jspecify.annotations.NullMarked;
