package dev.tidemark.freshness;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The outcome of a {@link ContractRead}, or of a write that returns its position. */
public sealed interface RecordResult {
  /**
   * A read that met its freshness requirements. The requirements apply to the log up to {@code
   * highWatermark}, so a reader has seen every guaranteed record once {@code nextOffset} reaches
   * the high watermark of the same response.
   *
   * @param batches whole batches, including control batches; the first may start below {@code
   *     startOffset}
   * @param position the session's next token; null if the read had no token and the log is empty
   * @param stalenessMs everything that was committed this long before the request arrived is below
   *     the high watermark; -1 if unknown
   */
  record Served(
      ByteBuffer batches,
      long startOffset,
      long nextOffset,
      int leaderEpoch,
      long logStartOffset,
      long highWatermark,
      StableRange stable,
      @Nullable Position position,
      long stalenessMs)
      implements RecordResult {}

  /**
   * An acknowledged write.
   *
   * @param position the position of its last record; null for acks=0, and for a duplicate that is
   *     no longer in the log
   */
  record Written(long baseOffset, @Nullable Position position) implements RecordResult {}

  /** The request must be sent to the leader. Nothing was written. */
  record Redirect(int leaderId) implements RecordResult {}

  /**
   * A failure with one of Kafka's error codes.
   *
   * @param mayBeWritten whether it is a write whose records may still be committed
   */
  record Rejected(Errors error, String message, boolean mayBeWritten) implements RecordResult {
    public Rejected(Errors error, String message) {
      this(error, message, false);
    }

    public static Rejected unknownPartition(String topic, int partition) {
      return new Rejected(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "There is no partition %d of topic %s. See 'tidemark topic list'."
              .formatted(partition, topic));
    }
  }

  /**
   * A token that could not be verified.
   *
   * @param current the last committed record, from which a new session can start; null if unknown
   */
  record TokenRejected(TokenVerdict verdict, @Nullable Position current) implements RecordResult {}
}
