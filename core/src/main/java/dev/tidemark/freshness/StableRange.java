package dev.tidemark.freshness;

import dev.tidemark.log.common.AbortedTxn;
import java.util.List;

/**
 * The transaction state that a read returns.
 *
 * @param lastStableOffset exclusive; no transaction below it is open
 * @param aborted the aborted transactions that overlap the batches of a read_committed read; empty
 *     for other reads
 */
public record StableRange(long lastStableOffset, List<AbortedTxn> aborted) {}
