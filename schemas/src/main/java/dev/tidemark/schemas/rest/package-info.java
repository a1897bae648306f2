/** Confluent's REST API, without a transport. */
@NullMarked
package dev.tidemark.schemas.rest;

import org.jspecify.annotations.NullMarked;
