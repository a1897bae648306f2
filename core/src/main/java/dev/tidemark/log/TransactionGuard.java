package dev.tidemark.log;

/**
 * The moment at which a leader asked the coordinator whether a partition is in a transaction. The
 * coordinator's "yes" holds only if no marker of that producer was appended since (KIP-890).
 *
 * @param generation changes whenever the log forgets a producer, and with it its last marker
 */
public record TransactionGuard(Object generation, long logEndOffset) {}
