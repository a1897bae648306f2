/**
 * Threads, clocks, logging and other process-wide services that all packages of the server share.
 */
@NullMarked
package dev.tidemark.server;

import org.jspecify.annotations.NullMarked;
