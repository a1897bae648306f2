/** A client of the REST API, for the commands and the testkit. */
@NullMarked
package dev.tidemark.schemas.client;

import org.jspecify.annotations.NullMarked;
