/** The ids, configs, results and exceptions that all parts of a log share. */
@NullMarked
package dev.tidemark.log.common;

import org.jspecify.annotations.NullMarked;
