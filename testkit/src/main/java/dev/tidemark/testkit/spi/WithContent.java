package dev.tidemark.testkit.spi;

import dev.tidemark.testkit.RecordContent;

/**
 * A write or a stored record, with its bytes. The bytes are kept here because adding a component to
 * {@code Write} or {@code StoredRecord}, which are public, would break users' constructor calls and
 * record patterns.
 */
public record WithContent<T>(T record, RecordContent content) {}
