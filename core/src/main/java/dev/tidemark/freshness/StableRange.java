package dev.tidemark.freshness;

import dev.tidemark.log.AbortedTxn;
import java.util.List;

/**
 * What a read knows of transactions.
 *
 * @param lastStableOffset exclusive; no transaction below it is open
 * @param aborted those that touch the batches of a read_committed read; empty for another read
 */
public record StableRange(long lastStableOffset, List<AbortedTxn> aborted) {}
