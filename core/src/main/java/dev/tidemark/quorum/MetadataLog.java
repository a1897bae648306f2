package dev.tidemark.quorum;

import dev.tidemark.env.Reply;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.image.writer.ImageWriter;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * The cluster metadata log. Owned by the control shard, where all calls and callbacks run. An
 * appended record is not guaranteed to commit; its reply reports the outcome.
 */
public interface MetadataLog extends AutoCloseable {
  /**
   * Joins the quorum. The listener gets the latest snapshot as one batch, and then every later
   * committed batch in order. A log with one voter delivers all its records and becomes leader
   * before this method returns. Call once, before any other method.
   */
  void start(Listener listener) throws IOException;

  /**
   * Appends records as one atomic batch, which must fit KRaft's maximum batch size. The reply is
   * the batch's last offset, inclusive. It comes after the listener has received the batch,
   * possibly before this method returns. After a failure the records are not in the log, or their
   * outcome is unknown. If this node is not the active controller, or stops being it, the cause is
   * a {@link org.apache.kafka.common.errors.NotControllerException}.
   */
  void append(List<ApiMessageAndVersion> records, Reply<Long> reply);

  /**
   * Whether {@link #start} delivers all committed records. A log with other voters learns its
   * committed offset only later.
   */
  default boolean replaysDuringStart() {
    return true;
  }

  /** The leader's address; null if it is unknown or the leader has none. */
  default @Nullable QuorumAddress leaderAddress() {
    return null;
  }

  /**
   * Resigns, so that another voter takes over without waiting for a timeout. Has no effect on a
   * node that is not the leader, or that is the only voter.
   */
  default void resign() {}

  /** Whether enough bytes or time have accumulated since the last snapshot. */
  boolean isSnapshotDue();

  /**
   * Takes a snapshot at the last batch delivered to the listener, and deletes the log prefix that
   * is not needed for recovery. Blocks until the snapshot is durable.
   *
   * @param content writes all records of the image as of that batch; it may close the writer
   */
  void takeSnapshot(Consumer<ImageWriter> content) throws IOException;

  /** The state for DescribeQuorum. */
  QuorumState state();

  /** The current measurements; null while the log is offline. */
  default @Nullable QuorumMetrics metrics() {
    return null;
  }

  @Override
  void close() throws IOException;

  /**
   * The number of small records that tests show to fit in one append. This count is not enforced;
   * only the batch size is.
   */
  int MAX_RECORDS = 20_000;

  /** Receives committed records and leader changes. */
  @FunctionalInterface
  interface Listener {
    void onCommit(MetadataBatch batch);

    /**
     * Replaces all metadata delivered so far. Called at startup, and when this node has fallen
     * behind the leader's log start offset. The default is correct only at startup.
     */
    default void onSnapshot(MetadataBatch snapshot) {
      onCommit(snapshot);
    }

    /**
     * The content for a snapshot at the last delivered batch, with which the log replaces damaged
     * files; null if none can be taken now.
     */
    default @Nullable Consumer<ImageWriter> snapshotContent() {
      return null;
    }

    /** The leader or the epoch has changed. All pending appends have failed. */
    default void onLeaderChange(Leadership leadership) {}
  }
}
