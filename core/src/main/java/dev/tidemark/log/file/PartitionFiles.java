package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files in a partition directory. Loading deletes the leftovers of interrupted writes and
 * deletions, and warns about unknown files without touching them.
 *
 * @param segments base offsets, ascending
 * @param snapshots the offsets of producer snapshots, ascending
 */
public record PartitionFiles(List<Long> segments, List<Long> snapshots, boolean hasEpochs) {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionFiles.class);
  private static final List<String> INDEXES =
      List.of(FileNames.OFFSET_INDEX, FileNames.TIME_INDEX, FileNames.TXN_INDEX);
  private static final String TOPIC_ID = "topic_id: ";

  public static PartitionFiles load(
      LogId id, Directory dir, List<String> names, UnsyncedFiles unsynced) throws IOException {
    List<Long> segments = new ArrayList<>();
    List<Long> snapshots = new ArrayList<>();
    boolean hasEpochs = false;
    for (String name : names) {
      long segment = FileNames.offsetIn(name, FileNames.LOG);
      long snapshot = FileNames.offsetIn(name, FileNames.SNAPSHOT);
      if (segment >= 0) {
        segments.add(segment);
      } else if (snapshot >= 0) {
        snapshots.add(snapshot);
      } else if (name.equals(FileNames.EPOCHS)) {
        hasEpochs = true;
      }
    }
    removeLeftovers(dir, names, new HashSet<>(segments));
    if (names.isEmpty()) {
      unsynced.create(FileNames.METADATA, metadataOf(id));
    } else if (topicIdIn(dir) == null) {
      if (names.contains(FileNames.METADATA)) {
        LOG.warn("{}/{} is damaged; rewriting it", dir.path(), FileNames.METADATA);
      }
      unsynced.replace(FileNames.METADATA, metadataOf(id));
    }
    return new PartitionFiles(segments, snapshots, hasEpochs);
  }

  private static void removeLeftovers(Directory dir, List<String> names, Set<Long> segments)
      throws IOException {
    for (String name : names) {
      if (name.endsWith(FileNames.DELETED)
          || name.endsWith(FileNames.CLEANED)
          || name.endsWith(FileNames.TEMPORARY)) {
        dir.delete(name);
      } else if (isOrphan(name, segments)) {
        LOG.warn("Deleting {}/{}, which belongs to no segment", dir.path(), name);
        dir.delete(name);
      } else if (!isKnown(name)) {
        LOG.warn("Ignoring the unknown file {}/{}", dir.path(), name);
      }
    }
  }

  private static boolean isOrphan(String name, Set<Long> segments) {
    for (String suffix : INDEXES) {
      long offset = FileNames.offsetIn(name, suffix);
      if (offset >= 0) {
        return !segments.contains(offset);
      }
    }
    return false;
  }

  private static boolean isKnown(String name) {
    if (name.equals(FileNames.EPOCHS)
        || name.equals(FileNames.METADATA)
        || name.equals(FileNames.QUORUM)
        || name.startsWith(FileNames.TIDEMARK_PREFIX)
        || name.equals(FileNames.LOST_TAILS)
        || name.endsWith(FileNames.LOST_TAIL)
        || name.endsWith(FileNames.CHECKPOINT)
        || name.endsWith(FileNames.CHECKPOINT_PART)) {
      return true;
    }
    for (String suffix : INDEXES) {
      if (FileNames.offsetIn(name, suffix) >= 0) {
        return true;
      }
    }
    return FileNames.offsetIn(name, FileNames.LOG) >= 0
        || FileNames.offsetIn(name, FileNames.SNAPSHOT) >= 0;
  }

  /** Throws if the directory belongs to another topic id. Call before changing anything in it. */
  public static void requireOwnedBy(LogId id, Directory dir) throws IOException {
    Uuid found = topicIdIn(dir);
    if (found != null && !found.equals(id.topicId())) {
      throw new IOException(
          "%s belongs to the topic id %s, not to %s of %s. If the disk ignores case and another topic's name differs only in case, delete %s and choose another name. Otherwise the topic was deleted and created again, or the directory was copied: move the directory away."
              .formatted(dir.path(), found, id.topicId(), id, id.topic()));
    }
  }

  /**
   * Rewrites the topic id if it is missing or damaged. The directory must be this log's. Blocks.
   */
  public static void restoreTopicId(LogId id, Directory dir) throws IOException {
    if (topicIdIn(dir) == null) {
      dir.writeAtomically(FileNames.METADATA, metadataOf(id));
    }
  }

  /** Whether a segment has content, while the topic id is missing or damaged. Blocks. */
  public static boolean hasRecordsWithoutTopicId(Directory dir) throws IOException {
    if (topicIdIn(dir) == null) {
      for (String name : dir.list()) {
        if (FileNames.offsetIn(name, FileNames.LOG) >= 0 && dir.size(name) > 0) {
          return true;
        }
      }
    }
    return false;
  }

  static byte[] metadataOf(LogId id) {
    return ("version: 0\n" + TOPIC_ID + id.topicId() + "\n").getBytes(StandardCharsets.UTF_8);
  }

  public static @Nullable Uuid topicIdIn(Directory dir) throws IOException {
    if (!dir.exists(FileNames.METADATA)) {
      return null;
    }
    byte[] file = dir.readAll(FileNames.METADATA);
    for (String line : new String(file, StandardCharsets.UTF_8).split("\n", -1)) {
      if (line.startsWith(TOPIC_ID)) {
        try {
          return Uuid.fromString(line.substring(TOPIC_ID.length()).trim());
        } catch (IllegalArgumentException e) {
          return null;
        }
      }
    }
    return null;
  }
}
