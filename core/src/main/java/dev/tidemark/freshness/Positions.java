package dev.tidemark.freshness;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.VerifiedReads;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.ClientLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds and verifies positions in a replica's log. A position is verified against batch headers and
 * not the leader epoch cache, whose start offsets may be too high in a log that was copied after an
 * earlier release had compacted it.
 */
public final class Positions {
  private Positions() {}

  /** Verifies a token against the first committed batch at or after its offset. */
  public static TokenVerdict verify(Position token, ClientLog client) throws IOException {
    PartitionReplica replica = client.replica();
    PartitionLog log = replica.log();
    if (!token.topicId().equals(log.id().topicId())
        && !replica.link().origins().contains(token.topicId())) {
      return TokenVerdict.TOPIC_REPLACED;
    }
    if (token.offset() < 0) {
      return TokenVerdict.VERIFIED; // it precedes every record
    }
    int epoch = token.leaderEpoch();
    long highWatermark = replica.highWatermark();
    long first = Math.max(token.offset(), client.startOffset());
    if (client.isHistory(first) && epoch <= replica.recordEpochAt(log.logEndOffset())) {
      if (client.epochForOffset(first) == epoch) {
        return TokenVerdict.VERIFIED;
      }
      boolean isReplaced =
          first == token.offset() || log.epochs().epochForOffset(token.offset()) > epoch;
      return isReplaced ? TokenVerdict.LOST : TokenVerdict.EXPIRED;
    }
    BatchHeader batch = firstBatch(log, token.offset(), highWatermark);
    if (batch != null && batch.leaderEpoch() == epoch) {
      // The same leader wrote this batch and, at or before it, the token's record, so that record
      // is committed too.
      return TokenVerdict.VERIFIED;
    }
    int knownEpoch = replica.recordEpochAt(log.logEndOffset());
    if (knownEpoch < 0 && token.offset() < log.logStartOffset()) {
      return TokenVerdict.EXPIRED; // the source had deleted it before this mirror started
    }
    if (epoch > knownEpoch) {
      return TokenVerdict.PENDING;
    }
    boolean overwritten = batch != null && batch.baseOffset() <= token.offset();
    if (overwritten
        || log.epochs().epochForOffset(Math.min(token.offset(), highWatermark - 1)) > epoch) {
      return TokenVerdict.LOST;
    }
    if (token.offset() < highWatermark) {
      return TokenVerdict.EXPIRED;
    }
    EpochEnd end = log.epochs().trueEndOffsetForEpoch(epoch);
    boolean endedBefore =
        epoch < knownEpoch && !end.isUndefined() && end.endOffsetExclusive() <= token.offset();
    return endedBefore ? TokenVerdict.LOST_FOR_NOW : TokenVerdict.PENDING;
  }

  /** The position of the record at {@code offset}, or null if the log has no batch there. */
  public static @Nullable Position at(ClientLog client, long offset) throws IOException {
    PartitionReplica replica = client.replica();
    PartitionLog log = replica.log();
    if (client.isHistory(offset)) {
      return position(log, offset, client.epochForOffset(offset));
    }
    if (offset < log.logStartOffset()) {
      return null;
    }
    if (replica instanceof PartitionLeader leader
        && offset >= leader.epochStartOffset()
        && !leader.link().isMirror()) {
      return position(log, offset, leader.leaderEpoch());
    }
    BatchHeader batch = firstBatch(log, offset, log.logEndOffset());
    return batch == null || batch.baseOffset() > offset
        ? null
        : position(log, offset, batch.leaderEpoch());
  }

  /** The position of the last record in verified batches of {@code log}; null if there are none. */
  public static @Nullable Position lastOf(PartitionLog log, ByteBuffer batches) {
    if (!batches.hasRemaining()) {
      return null;
    }
    BatchHeader batch = new BatchHeader();
    for (int at = 0; at < batches.limit(); at += (int) batch.sizeInBytes()) {
      batch.wrap(batches, at);
    }
    return position(log, batch.lastOffset(), batch.leaderEpoch());
  }

  private static Position position(PartitionLog log, long offset, int epoch) {
    return new Position(log.id().topicId(), log.id().partition(), offset, epoch);
  }

  private static @Nullable BatchHeader firstBatch(
      PartitionLog log, long offset, long endOffsetExclusive) throws IOException {
    long start = Math.max(offset, log.logStartOffset());
    if (start >= endOffsetExclusive) {
      return null;
    }
    try {
      LogRead read = log.read(start, 1, true, endOffsetExclusive);
      return read.isEmpty() ? null : VerifiedReads.firstHeader(log, read);
    } catch (LogOffsetOutOfRangeException e) {
      throw new IllegalStateException(start + " is within " + log.id(), e);
    }
  }
}
