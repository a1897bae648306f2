package dev.tidemark.testkit.spi;

import dev.tidemark.testkit.RecordContent;

/**
 * A write or a stored record, with its bytes. The bytes are separate because a new component would
 * break the constructors and record patterns of those public records.
 */
public record WithContent<T>(T record, RecordContent content) {}
