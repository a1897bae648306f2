package dev.tidemark.fault;

/** A consumer at {@code position} received the record at {@code offset} next. */
record Polled(int partition, long position, long offset, String key) {}
