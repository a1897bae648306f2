package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.OffsetCheckpoint;
import dev.tidemark.log.manifest.LegacyImport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cleaner offsets of a log directory, which the broker itself takes from the manifests. Kafka's
 * file is written for Kafka's tools. The file of format versions 1 and 2 is imported once; it has a
 * version (0), the number of entries, one line per partition with topic id, topic, partition and
 * offset, and the CRC-32C of all that. All methods block.
 */
final class CleanerCheckpoint {
  private static final Logger LOG = LoggerFactory.getLogger(CleanerCheckpoint.class);

  private static final String FILE = "tidemark-cleaner-checkpoint";

  private static final String VERSION = "0";

  private CleanerCheckpoint() {}

  /** Moves the old file's offsets into the manifests. Call before any log is opened. */
  static void importOldFile(Directory dir) throws IOException {
    if (!dir.exists(FILE)) {
      return;
    }
    try {
      for (Map.Entry<LogId, Long> entry : read(dir).entrySet()) {
        Directory partition = dir.directory(entry.getKey().dirName());
        if (entry.getKey().topicId().equals(PartitionMetadataFile.read(partition))) {
          LegacyImport.importCleanerOffset(partition, entry.getValue());
        }
      }
    } catch (IOException e) {
      LOG.warn("{}; some logs of {} are compacted from their start", e.getMessage(), dir.path());
    }
    dir.delete(FILE);
    dir.sync();
  }

  private static Map<LogId, Long> read(Directory dir) throws IOException {
    Map<LogId, Long> offsets = new LinkedHashMap<>();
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

  /** Sets one offset in Kafka's file, and drops those of partitions that are gone. */
  static void update(LogDirectory logDir, LogId id, long offset) throws IOException {
    Map<TopicPartition, Long> offsets =
        new TreeMap<>(
            Comparator.comparing(TopicPartition::topic)
                .thenComparingInt(TopicPartition::partition));
    try {
      offsets.putAll(OffsetCheckpoint.read(logDir.directory(), OffsetCheckpoint.CLEANER_OFFSETS));
    } catch (CorruptLogException e) {
      LOG.debug("Replacing a damaged file", e);
    }
    offsets.put(new TopicPartition(id.topic(), id.partition()), offset);
    offsets
        .keySet()
        .removeIf(one -> !logDir.holds(new LogId(one.topic(), one.partition(), Uuid.ZERO_UUID)));
    OffsetCheckpoint.write(logDir.directory(), OffsetCheckpoint.CLEANER_OFFSETS, offsets);
  }
}
