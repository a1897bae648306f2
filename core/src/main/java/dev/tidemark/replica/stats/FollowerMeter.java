package dev.tidemark.replica.stats;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogRead;
import java.io.IOException;

/** Measures one follower's apply rate and its lag in bytes, at the leader. */
public final class FollowerMeter {
  private final RateMeter applied;
  private long sentFromOffset = -1;
  private int sentBytes;

  // Caches the last index lookup. It stays valid while the follower makes no progress, so that
  // monitoring a dead broker does not keep opening the files of idle partitions.
  private long lookupOffset = -1;
  private long lookupUnwrittenBytes;
  private long bytesBelowOffset;

  public FollowerMeter(long nowMs) {
    applied = new RateMeter(nowMs);
  }

  public void onSent(LogRead read) {
    sentFromOffset = read.startOffset();
    sentBytes = read.length();
  }

  /** Counts the last response as applied if the follower now fetches from a higher offset. */
  public void onFetch(long fetchOffset, long nowMs) {
    if (sentFromOffset >= 0 && fetchOffset > sentFromOffset) {
      applied.add(fetchOffset - sentFromOffset, sentBytes, nowMs);
      sentFromOffset = -1;
    }
  }

  public Throughput applyRate(long nowMs) {
    return applied.read(nowMs);
  }

  /**
   * Returns the log's size from {@code offset} on. {@code writtenBytes} is the number of bytes
   * appended in this leader epoch.
   */
  public long bytesFrom(PartitionLog log, long offset, long writtenBytes) {
    long size = log.sizeInBytes();
    // Changes only through retention or compaction, which invalidate the cache.
    long unwrittenBytes = size - writtenBytes;
    if (offset != lookupOffset || unwrittenBytes != lookupUnwrittenBytes) {
      try {
        bytesBelowOffset =
            size
                - log.lookups()
                    .bytesBetween(Math.max(offset, log.logStartOffset()), log.logEndOffset());
      } catch (IOException e) {
        return size; // an upper bound; the follower's next fetch reports the failure
      }
      lookupOffset = offset;
      lookupUnwrittenBytes = unwrittenBytes;
    }
    return size - bytesBelowOffset;
  }
}
