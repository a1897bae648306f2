/** Connects the module {@code schemas} to a broker: its topic, its listener and its ACLs. */
@NullMarked
package dev.tidemark.server.registry;

import org.jspecify.annotations.NullMarked;
