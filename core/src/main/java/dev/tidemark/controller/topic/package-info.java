/** Creating, growing, reassigning and deleting topics. */
@NullMarked
package dev.tidemark.controller.topic;

import org.jspecify.annotations.NullMarked;
