package dev.tidemark.maintenance;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.CleanerCheckpoint;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores each log's first dirty offset from the cleaner checkpoint, and collects those offsets
 * for the next checkpoint. In between, an open log tracks its own offset, since its truncations may
 * lower it.
 */
final class CleanerOffsets {
  private static final Logger LOG = LoggerFactory.getLogger(CleanerOffsets.class);

  /** The logs that may have a cleaner offset. */
  private final Set<LogId> compacted = new HashSet<>();

  /**
   * Reads each log directory's offsets, keyed by its path. Blocks. A damaged file only costs one
   * more compaction.
   */
  static Map<String, Map<LogId, Long>> read(List<Directory> logDirs) {
    Map<String, Map<LogId, Long>> all = new HashMap<>();
    for (Directory logDir : logDirs) {
      try {
        all.put(logDir.path(), CleanerCheckpoint.read(logDir));
      } catch (IOException e) {
        LOG.warn("{}; its logs are compacted from their start", e.getMessage());
      }
    }
    return all;
  }

  /**
   * Gives the logs that were opened at startup their checkpointed offsets. A log that is opened
   * later may have been truncated or copied again meanwhile, so it is compacted from its start.
   */
  void restore(
      Map<String, Map<LogId, Long>> read, List<LogDirectory> logDirs, List<PartitionLog> opened) {
    for (LogDirectory logDir : logDirs) {
      Map<LogId, Long> stored = read.getOrDefault(logDir.directory().path(), Map.of());
      for (PartitionLog log : opened) {
        Long offset = stored.get(log.id());
        if (offset != null && logDir.holds(log.id())) {
          onCompacted(log, offset);
        }
      }
    }
  }

  void onCompacted(PartitionLog log, long endOffset) {
    log.compaction().markCompacted(endOffset);
    compacted.add(log.id());
  }

  /** The offsets to checkpoint in a log directory. Drops the logs that are offline or deleted. */
  Map<LogId, Long> of(LogDirectory logDir, Partitions partitions) {
    Map<LogId, Long> offsets =
        new TreeMap<>(
            Comparator.comparing(LogId::topic)
                .thenComparingInt(LogId::partition)
                .thenComparing(LogId::topicId));
    for (LogId id : List.copyOf(compacted)) {
      HostedReplica replica = partitions.replica(id.topicId(), id.partition());
      long offset = replica == null ? -1 : replica.log().compaction().cleanEndOffset();
      if (offset < 0) {
        compacted.remove(id);
      } else if (logDir.holds(id)) {
        offsets.put(id, offset);
      }
    }
    return offsets;
  }
}
