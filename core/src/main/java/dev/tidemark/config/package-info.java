/** Parses and validates the configuration of a node. */
@NullMarked
package dev.tidemark.config;

import org.jspecify.annotations.NullMarked;
