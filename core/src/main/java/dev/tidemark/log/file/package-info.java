/** The names of the files in a partition directory, and views of that directory. */
@NullMarked
package dev.tidemark.log.file;

import org.jspecify.annotations.NullMarked;
