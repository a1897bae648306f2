/**
 * Threads, clocks, logging and other facts of the process that all packages of the server share.
 */
@NullMarked
package dev.tidemark.server;

import org.jspecify.annotations.NullMarked;
