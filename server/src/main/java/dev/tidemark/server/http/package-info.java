/** The HTTP listener: connections, limits, routing and JSON errors. */
@NullMarked
package dev.tidemark.server.http;

import org.jspecify.annotations.NullMarked;
