/**
 * The implementation of the file ports on the real file system: log directories, open files and
 * their descriptors.
 */
@NullMarked
package dev.tidemark.server.fs;

import org.jspecify.annotations.NullMarked;
