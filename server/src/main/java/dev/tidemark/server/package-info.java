/** The production environment: network, files and threads, and the wiring of a node. */
@NullMarked
package dev.tidemark.server;

import org.jspecify.annotations.NullMarked;
