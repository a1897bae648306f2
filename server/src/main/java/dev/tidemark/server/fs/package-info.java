/** The file ports on real files: log directories, open files and their descriptors. */
@NullMarked
package dev.tidemark.server.fs;

import org.jspecify.annotations.NullMarked;
