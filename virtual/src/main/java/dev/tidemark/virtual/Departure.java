package dev.tidemark.virtual;

/**
 * How things stood when a frame left its host, which only a simulator can tell its receiver.
 *
 * @param atNs true time
 * @param underLease whether the sender could answer as a leader then
 */
public record Departure(long atNs, boolean underLease) {}
