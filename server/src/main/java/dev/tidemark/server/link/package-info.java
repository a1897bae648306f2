/** Links outside the data path: access to a source, and copying its topics, configs and offsets. */
@NullMarked
package dev.tidemark.server.link;

import org.jspecify.annotations.NullMarked;
