package dev.tidemark.virtual;

/**
 * The sender's state when a frame was sent, which only the simulator can show to the receiver.
 *
 * @param atNs the scheduler's time
 * @param underLease whether the sender held a leader lease
 */
public record Departure(long atNs, boolean underLease) {}
