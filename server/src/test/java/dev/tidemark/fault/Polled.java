package dev.tidemark.fault;

/** A reader that stood at {@code position} was given the record at {@code offset} next. */
record Polled(int partition, long position, long offset, String key) {}
