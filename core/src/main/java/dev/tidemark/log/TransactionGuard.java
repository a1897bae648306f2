package dev.tidemark.log;

/**
 * The log's state when a leader started to verify a transaction with the coordinator. The
 * verification is valid only if no marker of that producer was appended since (KIP-890).
 *
 * @param generation changes whenever the log removes a producer, since the log then forgets the
 *     offset of that producer's last marker
 */
public record TransactionGuard(Object generation, long logEndOffset) {}
