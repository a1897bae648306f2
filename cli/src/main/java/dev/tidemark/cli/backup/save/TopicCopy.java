package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** The backup of one topic, whose partitions several threads copy. */
final class TopicCopy {
  /** A small copy is not worth replacing for its size. */
  private static final long SLACK_BYTES = 1 << 20;

  private final BackupDirectory directory;
  private final TopicFacts topic;
  private final List<LogRanges.Range> ranges;
  private final List<List<Chunk>> earlier = new ArrayList<>();
  private final SortedMap<Integer, SavedTopic.Partition> copied = new ConcurrentSkipListMap<>();

  TopicCopy(
      BackupDirectory directory,
      TopicFacts topic,
      List<LogRanges.Range> ranges,
      @Nullable SavedTopic previous)
      throws IOException {
    this.directory = directory;
    this.topic = topic;
    this.ranges = ranges;
    for (int index = 0; index < ranges.size(); index++) {
      List<Chunk> chunks = filesOf(index).progress();
      if (chunks.isEmpty() && previous != null && index < previous.partitions().size()) {
        chunks = previous.partitions().get(index).chunks();
      }
      earlier.add(reusable(chunks, ranges.get(index)));
    }
  }

  private List<Chunk> reusable(List<Chunk> chunks, LogRanges.Range range) {
    List<Chunk> live =
        chunks.stream().filter(chunk -> chunk.endOffset() > range.startOffset()).toList();
    boolean isMostlyReplaced =
        isCompacted() && range.bytes() > 0 && Chunk.bytesOf(live) > 2 * range.bytes() + SLACK_BYTES;
    // An unclean election can bring deleted records back.
    boolean startsTooLate =
        !isCompacted() && !live.isEmpty() && live.get(0).startOffset() > range.startOffset();
    return isMostlyReplaced || startsTooLate ? List.of() : live;
  }

  private boolean isCompacted() {
    return config(TopicConfig.CLEANUP_POLICY_CONFIG).contains(TopicConfig.CLEANUP_POLICY_COMPACT);
  }

  String config(String key) {
    return requireNonNull(topic.configs().get(key)).strip();
  }

  long retentionMs() {
    long configured = Long.parseLong(config(TopicConfig.RETENTION_MS_CONFIG));
    return configured < 0 ? Long.MAX_VALUE : configured;
  }

  private ChunkFiles filesOf(int index) {
    return directory.partition(topic.id().toString(), index);
  }

  TopicFacts topic() {
    return topic;
  }

  long earlierBytes() {
    return earlier.stream().mapToLong(Chunk::bytesOf).sum();
  }

  long estimateNewBytes() {
    return IntStream.range(0, ranges.size())
        .mapToLong(index -> ranges.get(index).bytesAfter(earlier.get(index)))
        .sum();
  }

  /** Gives up the earlier chunks from a damaged one on, so that no new generation inherits it. */
  void checkEarlier(boolean onlySizes, Progress progress) throws IOException, InterruptedException {
    for (int index = 0; index < earlier.size(); index++) {
      List<Chunk> intact = new ArrayList<>();
      try {
        for (Chunk chunk : earlier.get(index)) {
          if (onlySizes) {
            filesOf(index).requirePresent(chunk);
          } else {
            filesOf(index).verify(chunk);
          }
          intact.add(chunk);
          progress.advance(chunk.bytes());
        }
      } catch (DamagedFileException e) {
        System.err.printf(
            "Warning: %s, so %s-%d is copied again from there. Check the disk.%n",
            e.getMessage(), topic.name(), index);
      }
      earlier.set(index, intact);
    }
  }

  void copy(int index, LogSource source, Progress progress)
      throws IOException, ClusterException, InterruptedException {
    LogRanges.Range range = ranges.get(index);
    try (var writer = filesOf(index).write(earlier.get(index), range.startOffset())) {
      PartitionCopy copy = new PartitionCopy(source, writer, range, progress);
      copied.put(index, copy.run());
      // Without retention, its consumer has deleted the records, as Kafka Streams does.
      boolean hasRetention =
          retentionMs() < Long.MAX_VALUE
              || Long.parseLong(config(TopicConfig.RETENTION_BYTES_CONFIG)) >= 0;
      if (copy.wasOvertaken() && hasRetention) {
        System.err.printf(
            "Warning: most of %s-%d was deleted before it could be copied, so the backup has only later records, if any. Raise its retention or --rate.%n",
            topic.name(), index);
      }
      if (isCompacted()
          && copy.compactedReadMs()
              > Long.parseLong(config(TopicConfig.DELETE_RETENTION_MS_CONFIG))) {
        System.err.printf(
            "Warning: copying %s-%d took longer than its delete.retention.ms, so it may have missed tombstones or markers. Raise that config or --rate.%n",
            topic.name(), index);
      }
    }
  }

  boolean isComplete() {
    return copied.size() == ranges.size();
  }

  SavedTopic result(
      int generation, long startedMs, int replicationFactor, List<SavedTopic.GroupOffset> offsets) {
    Map<String, String> configs = new TreeMap<>(topic.configs());
    configs
        .keySet()
        .removeIf(key -> !topic.explicitKeys().contains(key) || !MetadataBackup.isPortable(key));
    Map<String, String> defaults = new TreeMap<>(topic.configs());
    defaults
        .keySet()
        .removeIf(key -> configs.containsKey(key) || !SavedTopic.KEPT_DEFAULTS.contains(key));
    return new SavedTopic(
        topic.name(),
        topic.id().toString(),
        generation,
        startedMs,
        0,
        replicationFactor,
        configs,
        defaults,
        List.copyOf(copied.values()),
        offsets.stream().filter(offset -> offset.partition() < ranges.size()).toList());
  }
}
