/** Protobuf schemas and records. */
@NullMarked
package dev.tidemark.schemas.protobuf;

import org.jspecify.annotations.NullMarked;
