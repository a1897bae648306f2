/** What a replica knows about its log beyond the segments, and the one file that stores it. */
@NullMarked
package dev.tidemark.log.manifest;

import org.jspecify.annotations.NullMarked;
