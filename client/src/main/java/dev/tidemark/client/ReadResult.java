package dev.tidemark.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A page of committed records. The consistency level applies to {@code highWatermark}: while {@link
 * #hasMore} is true, the caller has not yet seen everything that the level promises. Keep reading
 * until it is false, rather than stopping at an earlier page's high watermark: compaction may since
 * have removed a record below that offset in favor of a later one.
 *
 * @param records the records in offset order
 * @param nextOffset where the next page starts
 * @param highWatermark the end (exclusive) of the committed prefix that this page is part of; with
 *     {@code read_committed}, the last stable offset
 * @param token the latest of the read's own tokens and the token of the last offset read; a session
 *     read with this token never sees an older state
 * @param staleness an upper bound: the prefix holds all records committed at least this long before
 *     the read started; empty if unknown
 * @param redirected whether the leader served the read because the replica in {@code client.rack}
 *     lags
 */
public record ReadResult(
    List<ConsumerRecord<byte[], byte[]>> records,
    long nextOffset,
    long highWatermark,
    Token token,
    Optional<Duration> staleness,
    boolean redirected) {
  /** Returns whether the page ends below the high watermark. */
  public boolean hasMore() {
    return nextOffset < highWatermark;
  }
}
