/** Handlers for the APIs by which clients discover the cluster. */
@NullMarked
package dev.tidemark.api.cluster;

import org.jspecify.annotations.NullMarked;
