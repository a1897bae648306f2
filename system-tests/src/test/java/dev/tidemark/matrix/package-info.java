/**
 * The client matrix: applications on each client library read each kind of log, and go through each
 * fault together.
 */
@NullMarked
package dev.tidemark.matrix;

import org.jspecify.annotations.NullMarked;
