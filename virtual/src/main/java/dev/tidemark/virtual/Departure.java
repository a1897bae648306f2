package dev.tidemark.virtual;

/**
 * The sender's state when a frame was sent. A receiver can see it only in the simulator.
 *
 * @param atNs the scheduler's time
 * @param underLease whether the sender held a leader lease
 */
public record Departure(long atNs, boolean underLease) {}
