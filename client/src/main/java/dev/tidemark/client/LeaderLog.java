package dev.tidemark.client;

import dev.tidemark.client.ClientConfig.Route;
import dev.tidemark.client.PositionException.Reason;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The leader's committed log as of a new read point. Only the leader's log can reject a token,
 * because a follower may merely be behind.
 *
 * <p>Tokens are verified against batch headers, not with OffsetForLeaderEpoch. On a replica that
 * was copied from a compacted log, the epoch start offsets are too high, so the token of a lost
 * record would be accepted.
 */
final class LeaderLog {
  /** An election or a deletion has invalidated the read point. */
  private static final class OutdatedException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private final TopicPartition partition;
  private final ReadPoints points;
  private final CursorPool cursors;
  private final Deadline deadline;
  private final ReadPoint point;

  private LeaderLog(
      TopicPartition partition, ReadPoints points, CursorPool cursors, Deadline deadline) {
    this.partition = partition;
    this.points = points;
    this.cursors = cursors;
    this.deadline = deadline;
    this.point = points.request(partition, deadline);
  }

  /**
   * Runs {@code query}, and repeats it if the leader epoch changed meanwhile or if it failed with
   * POSITION_PENDING.
   */
  static <T> T query(
      TopicPartition partition,
      ReadPoints points,
      CursorPool cursors,
      Deadline deadline,
      Function<LeaderLog, T> query) {
    PositionException pending = null;
    try {
      while (true) {
        try {
          LeaderLog log = new LeaderLog(partition, points, cursors, deadline);
          T result = query.apply(log);
          log.requireSameEpoch();
          return result;
        } catch (OutdatedException | LogTruncationException e) {
          pending = null;
        } catch (PositionException e) {
          if (e.reason() != Reason.POSITION_PENDING) {
            throw e;
          }
          pending = e;
        }
        deadline.backOff("the leader of " + partition);
      }
    } catch (TimeoutException e) {
      throw pending == null ? e : pending;
    }
  }

  ReadPoint point() {
    return point;
  }

  private long startOffset() {
    return points.logStartOffset(partition, deadline);
  }

  /** Reads from {@code offset}, which may be {@link TidemarkClient#EARLIEST}. */
  Page read(long offset) {
    boolean earliest = offset == TidemarkClient.EARLIEST;
    long from = earliest ? startOffset() : offset;
    try {
      return present(
          cursors.with(
              Cursor.Key.of(partition, point, Route.LEADER),
              cursor -> cursor.read(from, point.readableEnd(), Cursor.RESPONSE_WAIT, deadline)));
    } catch (OffsetOutOfRangeException e) {
      if (earliest) {
        throw new OutdatedException();
      }
      requireSameEpoch();
      throw e;
    }
  }

  /** Returns the first batch at or after {@code offset}, or null if none is committed. */
  @Nullable Page batchAt(long offset) {
    long from = Math.max(offset, startOffset());
    return from >= point.highWatermark()
        ? null
        : present(
            cursors.committedAt(
                Cursor.Key.of(partition, point, Route.SINGLE_BATCH), from, deadline));
  }

  /** Throws {@link PositionException} unless the token's record is committed and readable. */
  void verify(Token token) {
    long offset = token.offset();
    if (!token.topicId().equals(point.topicId())) {
      throw failure(Reason.TOPIC_REPLACED, offset, token);
    }
    if (token.isStart()) {
      return;
    }
    if (offset >= point.highWatermark()) {
      // A read point is at or above its epoch's start offset, so a record of an earlier epoch
      // beyond the read point was lost.
      throw failure(
          token.leaderEpoch() < point.leaderEpoch()
              ? Reason.POSITION_LOST
              : Reason.POSITION_PENDING,
          offset,
          token);
    }
    Page batch = batchAt(offset);
    if (batch == null || !batch.proves(token)) {
      throw mismatch(batch, offset, token);
    }
    if (offset >= point.readableEnd()) {
      throw failure(Reason.POSITION_PENDING, offset, token);
    }
  }

  /** The verdict when {@link #batchAt} did not find the expected record at a committed offset. */
  PositionException mismatch(@Nullable Page batch, long offset, @Nullable Token token) {
    boolean overwritten =
        batch != null
            && (batch.last().offset() == offset
                || batch.records().stream().anyMatch(record -> record.offset() == offset));
    return failure(overwritten ? Reason.POSITION_LOST : Reason.POSITION_EXPIRED, offset, token);
  }

  PositionException failure(Reason reason, long offset, @Nullable Token token) {
    Token current = lastTokenBelow(point.highWatermark());
    Token readable =
        point.readableEnd() < point.highWatermark() ? lastTokenBelow(point.readableEnd()) : current;
    requireSameEpoch();
    // The loss is not final until a later epoch commits a record, because a replica that has the
    // lost record may still be elected.
    boolean mayReturn =
        reason == Reason.POSITION_LOST
            && token != null
            && current.compareTo(token) < 0
            && current.offset() < offset;
    return new PositionException(
        reason,
        reason != Reason.POSITION_PENDING && !mayReturn,
        partition,
        offset,
        token,
        readable);
  }

  /** Returns a token of the last batch below {@code end}, or a start token if it is gone. */
  private Token lastTokenBelow(long end) {
    Page batch = batchAt(end - 1);
    boolean isUnstable = batch != null && end < point.highWatermark() && batch.nextOffset() > end;
    return batch == null || isUnstable
        ? Token.start(point.topicId(), partition.partition())
        : batch.last();
  }

  private void requireSameEpoch() {
    if (!points.request(partition, deadline).sameEpoch(point)) {
      throw new OutdatedException();
    }
  }

  private static Page present(@Nullable Page page) {
    if (page == null) {
      throw new OutdatedException();
    }
    return page;
  }
}
