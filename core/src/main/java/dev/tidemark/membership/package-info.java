/** The broker's session with the controller: registration, heartbeats and the leader lease. */
@NullMarked
package dev.tidemark.membership;

import org.jspecify.annotations.NullMarked;
