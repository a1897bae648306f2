/** Wiring: formats, starts and stops a node, which is the core on the real ports. */
@NullMarked
package dev.tidemark.server.node;

import org.jspecify.annotations.NullMarked;
