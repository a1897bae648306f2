/** The results of a run, their statistics, and their Markdown and JSON forms. */
@NullMarked
package dev.tidemark.bench.report;

import org.jspecify.annotations.NullMarked;
