/** Formats, starts and stops a node, by wiring the core to real files, sockets and threads. */
@NullMarked
package dev.tidemark.server.node;

import org.jspecify.annotations.NullMarked;
