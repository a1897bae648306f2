/** The HTTP API that produces and reads records and acquires fences. */
@NullMarked
package dev.tidemark.server.records;

import org.jspecify.annotations.NullMarked;
