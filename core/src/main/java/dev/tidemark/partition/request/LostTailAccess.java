package dev.tidemark.partition.request;

import dev.tidemark.env.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Access to this broker's lost tails. Called on the data shard, where the callbacks also run,
 * immediately or later.
 */
public interface LostTailAccess {
  /** The prefix of a line that reports a location that could not be read, and the cause. */
  String UNREAD = "! ";

  /** Identifies a lost tail by partition and entry name. */
  record TailId(String topic, int partition, String name) {
    @Override
    public String toString() {
      return topic + "-" + partition + ":" + name;
    }
  }

  /**
   * Lists the entries, one per line. The first line is the total count, which may exceed the number
   * listed. Lines that start with {@link #UNREAD} follow the entries.
   *
   * @param topic the topic to list, or null for all
   */
  void list(@Nullable String topic, Reply<byte[]> reply);

  /** Reads the next chunk of a tail's kept bytes from {@code position}; empty at the end. */
  void read(TailId tailId, long position, Reply<byte[]> reply);

  /** Deletes a lost tail. */
  void drop(TailId tailId, Reply<byte[]> reply);
}
