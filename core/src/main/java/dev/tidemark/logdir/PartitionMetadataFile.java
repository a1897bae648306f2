package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the topic id from a partition directory's {@code partition.metadata}. */
final class PartitionMetadataFile {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionMetadataFile.class);
  static final String FILE = "partition.metadata";
  private static final String PREFIX = "topic_id: ";

  private PartitionMetadataFile() {}

  /** Returns null if the file is missing or unreadable. */
  static @Nullable Uuid read(Directory partitionDir) {
    try {
      if (!partitionDir.exists(FILE)) {
        return null;
      }
      String text = new String(partitionDir.readAll(FILE), StandardCharsets.UTF_8);
      for (String line : text.split("\n", -1)) {
        if (line.startsWith(PREFIX)) {
          return Uuid.fromString(line.substring(PREFIX.length()).trim());
        }
      }
      return null;
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn("{}/{} cannot be read: {}", partitionDir.path(), FILE, e.getMessage());
      return null;
    }
  }
}
