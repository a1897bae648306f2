package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * A checkpoint file in Kafka's text format: a version (0), the number of entries, then one line per
 * partition with topic, partition and offset. These files are written for Kafka's tools; the broker
 * does not read them. All methods block.
 */
public final class OffsetCheckpoint {
  public static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
  public static final String LOG_START_OFFSETS = "log-start-offset-checkpoint";
  public static final String HIGH_WATERMARKS = "replication-offset-checkpoint";

  public static final String CLEANER_OFFSETS = "cleaner-offset-checkpoint";

  private static final String VERSION = "0";

  private OffsetCheckpoint() {}

  /**
   * Reads a file. Returns an empty map if it does not exist.
   *
   * @throws CorruptLogException if it is damaged
   */
  public static Map<TopicPartition, Long> read(Directory dir, String name) throws IOException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    if (!dir.exists(name)) {
      return offsets;
    }
    String[] lines = new String(dir.readAll(name), StandardCharsets.UTF_8).split("\n", -1);
    try {
      if (!lines[0].equals(VERSION)) {
        throw new NumberFormatException("unsupported version " + lines[0]);
      }
      int count = Integer.parseInt(lines[1]);
      for (int i = 2; i < 2 + count; i++) {
        String[] fields = lines[i].split(" ", -1);
        offsets.put(
            new TopicPartition(fields[0], Integer.parseInt(fields[1])), Long.parseLong(fields[2]));
      }
      return offsets;
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw new CorruptLogException(
          "%s/%s is damaged: %s".formatted(dir.path(), name, e.getMessage()));
    }
  }

  /** Replaces the file atomically and durably. */
  public static void write(Directory dir, String name, Map<TopicPartition, Long> offsets)
      throws IOException {
    StringBuilder text = new StringBuilder(16 + 32 * offsets.size());
    text.append(VERSION).append('\n').append(offsets.size()).append('\n');
    offsets.forEach((partition, offset) ->
        text.append(partition.topic())
            .append(' ')
            .append(partition.partition())
            .append(' ')
            .append((long) offset)
            .append('\n'));
    dir.writeAtomically(name, text.toString().getBytes(StandardCharsets.UTF_8));
  }
}
