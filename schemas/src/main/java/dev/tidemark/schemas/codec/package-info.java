/** Converts records in Confluent's wire format to and from JSON. */
@NullMarked
package dev.tidemark.schemas.codec;

import org.jspecify.annotations.NullMarked;
