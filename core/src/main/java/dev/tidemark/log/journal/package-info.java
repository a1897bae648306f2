/** The journal's file format, and its replay. */
@NullMarked
package dev.tidemark.log.journal;

import org.jspecify.annotations.NullMarked;
