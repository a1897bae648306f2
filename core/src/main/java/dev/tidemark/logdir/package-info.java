/** Log directories: their identity, health, checkpoints and partition directories. */
@NullMarked
package dev.tidemark.logdir;

import org.jspecify.annotations.NullMarked;
