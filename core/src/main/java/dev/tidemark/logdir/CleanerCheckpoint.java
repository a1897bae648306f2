package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.CorruptLogException;
import dev.tidemark.log.LogId;
import dev.tidemark.log.OffsetCheckpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * The cleaner offsets of a log directory, keyed by topic id. Kafka's cleaner-offset-checkpoint has
 * only topic names, so it would mark the first records of a recreated topic as clean; tombstones
 * among them would then be removed while the values that they delete are kept. Kafka's file is
 * written only for Kafka's tools.
 *
 * <p>The format is text, like Kafka's: a version (0), the number of entries, one line per partition
 * with topic id, topic, partition and offset, and the CRC-32C of all that. All methods block.
 */
public final class CleanerCheckpoint {
  public static final String FILE = "tidemark-cleaner-checkpoint";

  private static final String VERSION = "0";

  private CleanerCheckpoint() {}

  /**
   * Returns an empty map if there is no file. Throws {@link CorruptLogException} if it is damaged.
   */
  public static Map<LogId, Long> read(Directory dir) throws IOException {
    Map<LogId, Long> offsets = new LinkedHashMap<>();
    if (!dir.exists(FILE)) {
      return offsets;
    }
    String text = new String(dir.readAll(FILE), StandardCharsets.UTF_8);
    try {
      int end = text.lastIndexOf('\n', text.length() - 2) + 1;
      if (!text.substring(end).equals(crc(text.substring(0, end)))) {
        throw new IllegalArgumentException("its checksum does not match");
      }
      List<String> lines = text.substring(0, end).lines().toList();
      if (!lines.get(0).equals(VERSION)) {
        throw new IllegalArgumentException("unsupported version " + lines.get(0));
      }
      int count = Integer.parseInt(lines.get(1));
      for (String line : lines.subList(2, 2 + count)) {
        String[] fields = line.split(" ", -1);
        LogId id = new LogId(fields[1], Integer.parseInt(fields[2]), Uuid.fromString(fields[0]));
        offsets.put(id, Long.parseLong(fields[3]));
      }
      return offsets;
    } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
      throw new CorruptLogException(
          "%s/%s is damaged: %s".formatted(dir.path(), FILE, e.getMessage()));
    }
  }

  private static String crc(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return "%08x\n".formatted(crc.getValue());
  }

  /** Replaces this file and then Kafka's, each atomically and durably. */
  public static void write(Directory dir, Map<LogId, Long> offsets) throws IOException {
    StringBuilder text = new StringBuilder(16 + 64 * offsets.size());
    text.append(VERSION).append('\n').append(offsets.size()).append('\n');
    Map<TopicPartition, Long> byName = new LinkedHashMap<>();
    offsets.forEach(
        (id, offset) -> {
          text.append(id.topicId()).append(' ').append(id.topic()).append(' ');
          text.append(id.partition()).append(' ').append((long) offset).append('\n');
          byName.put(new TopicPartition(id.topic(), id.partition()), offset);
        });
    text.append(crc(text.toString()));
    dir.writeAtomically(FILE, text.toString().getBytes(StandardCharsets.UTF_8));
    OffsetCheckpoint.write(dir, OffsetCheckpoint.CLEANER_OFFSETS, byName);
  }
}
