package dev.tidemark.schemas.store;

import dev.tidemark.metadata.SchemasTopic;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The port to the partition of {@code _schemas}. Calls block until their deadline at most. An
 * {@link IOException} means that another attempt may succeed.
 */
public interface SchemaLog {
  String TOPIC = SchemasTopic.NAME;

  /**
   * An end offset at or beyond every record that was acknowledged before it was requested.
   *
   * @param topicId empty if the topic does not exist
   */
  record ReadPoint(String topicId, int leaderEpoch, long endOffset) {
    public static final ReadPoint NO_TOPIC = new ReadPoint("", -1, 0);
  }

  /** A null value is a tombstone. */
  record Entry(String key, @Nullable String value) {}

  /**
   * Whole batches.
   *
   * @param lastEpoch the leader epoch of the last one
   * @param hasGaps whether compaction has removed any of its offsets
   */
  record Page(List<Entry> entries, long nextOffset, int lastEpoch, boolean hasGaps) {}

  /** The topic's id in this node's metadata, which may be late; empty if none. Does not block. */
  String knownTopicId();

  ReadPoint readPoint(Deadline deadline) throws IOException;

  /**
   * Reads committed records from the leader that gave the read point.
   *
   * @param lastEpoch that of the batch before {@code offset}, or -1
   * @return null if the log no longer has that batch
   */
  @Nullable Page read(ReadPoint point, long offset, int lastEpoch, Deadline deadline)
      throws IOException;

  /**
   * Creates or adopts the topic if that is due. Throws {@link
   * dev.tidemark.schemas.RegistryException} if this registry may not write to it.
   */
  void prepareWrite(Deadline deadline) throws IOException;

  /**
   * Appends one batch and waits for its commit, but only if the log still ends at the read point.
   * After an exception the batch may be committed or not.
   *
   * @return false if the log has moved on, and nothing was written
   */
  boolean append(ReadPoint point, List<Entry> entries, Deadline deadline) throws IOException;
}
