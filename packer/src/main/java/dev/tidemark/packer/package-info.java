/** A build step that rewrites and packs the testkit's classes for a quick first start. */
@NullMarked
package dev.tidemark.packer;

import org.jspecify.annotations.NullMarked;
