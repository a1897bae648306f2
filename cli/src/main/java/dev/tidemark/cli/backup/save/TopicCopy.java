package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.ChunkWriter;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** The backup of one topic, whose partitions several threads copy. */
final class TopicCopy implements CopiedTopic, AutoCloseable {
  /** A small copy is not worth replacing for its size. */
  private static final long SLACK_BYTES = 1 << 20;

  private final BackupDirectory directory;
  private final @Nullable SavedTopic previous;
  private final Map<Integer, Open> partitions = new ConcurrentSkipListMap<>();
  private final Map<Integer, List<Chunk>> earlier = new ConcurrentHashMap<>();
  private final Map<Integer, List<Chunk>> stored = new ConcurrentHashMap<>();
  private TopicFacts topic;

  private record Open(ChunkWriter writer, PartitionCopy copy) {}

  TopicCopy(BackupDirectory directory, TopicFacts topic, @Nullable SavedTopic previous) {
    this.directory = directory;
    this.topic = topic;
    this.previous = previous;
  }

  @Override
  public TopicFacts topic() {
    return topic;
  }

  /** Takes the same topic's newer configs and partitions. */
  void update(TopicFacts newer) {
    topic = newer;
  }

  /** Finds the chunks that earlier runs have left of a partition, and returns them. */
  List<Chunk> findEarlier(int index, LogRanges.Range range) throws IOException {
    List<Chunk> chunks = filesOf(index).progress();
    if (chunks.isEmpty() && previous != null && index < previous.partitions().size()) {
      chunks = previous.partitions().get(index).chunks();
    }
    List<Chunk> live = from(range.startOffset(), chunks);
    boolean isMostlyReplaced =
        isCompacted() && range.bytes() > 0 && Chunk.bytesOf(live) > 2 * range.bytes() + SLACK_BYTES;
    // An unclean election can bring deleted records back.
    boolean startsTooLate =
        !isCompacted() && !live.isEmpty() && live.get(0).startOffset() > range.startOffset();
    List<Chunk> reusable = isMostlyReplaced || startsTooLate ? List.of() : live;
    earlier.put(index, reusable);
    return reusable;
  }

  private static List<Chunk> from(long startOffset, List<Chunk> chunks) {
    return chunks.stream().filter(chunk -> chunk.endOffset() > startOffset).toList();
  }

  /** Gives up the earlier chunks from a damaged one on, so that no new generation inherits it. */
  void checkEarlier(boolean onlySizes, Progress progress) throws IOException, InterruptedException {
    for (Map.Entry<Integer, List<Chunk>> partition : earlier.entrySet()) {
      ChunkFiles files = filesOf(partition.getKey());
      List<Chunk> intact = new ArrayList<>();
      try {
        for (Chunk chunk : partition.getValue()) {
          if (onlySizes) {
            files.requirePresent(chunk);
          } else {
            files.verify(chunk);
          }
          intact.add(chunk);
          progress.advance(chunk.bytes());
        }
      } catch (DamagedFileException e) {
        System.err.printf(
            "Warning: %s, so %s-%d is copied again from there. Check the disk.%n",
            e.getMessage(), topic.name(), partition.getKey());
      }
      partition.setValue(intact);
    }
  }

  @Override
  public PartitionCopy partition(int index, LogRanges.Range range) {
    return partitions.computeIfAbsent(index, any -> open(index, range.startOffset())).copy;
  }

  private Open open(int index, long startOffset) {
    ChunkWriter writer = filesOf(index).write(earlier.getOrDefault(index, List.of()), startOffset);
    long deleteRetentionMs =
        isCompacted()
            ? Long.parseLong(config(TopicConfig.DELETE_RETENTION_MS_CONFIG))
            : Long.MAX_VALUE;
    return new Open(
        writer, new PartitionCopy(new BatchSink.Stored(writer), startOffset, deleteRetentionMs));
  }

  boolean isCompacted() {
    return config(TopicConfig.CLEANUP_POLICY_CONFIG).contains(TopicConfig.CLEANUP_POLICY_COMPACT);
  }

  String config(String key) {
    return requireNonNull(topic.configs().get(key)).strip();
  }

  /** Without retention, its consumer may delete the records at any time, as Kafka Streams does. */
  @Override
  public long lifetimeMs() {
    return isCompacted() ? 0 : Long.parseLong(config(TopicConfig.RETENTION_MS_CONFIG));
  }

  private ChunkFiles filesOf(int index) {
    return directory.partition(topic.id().toString(), index);
  }

  long copiedBytes() {
    return partitions.values().stream().mapToLong(open -> open.copy.copiedBytes()).sum();
  }

  /** Whether all partitions were copied once, even if the topic has become unavailable since. */
  boolean isWhole() {
    return partitions.size() == topic.partitions()
        && partitions.values().stream().allMatch(open -> open.copy.isWhole());
  }

  /** Makes a partition's copy durable. */
  void store(int index) throws IOException {
    Open open = requireNonNull(partitions.get(index));
    stored.put(index, from(open.copy.startOffset(), open.writer.finish()));
    if (open.copy.wasTooSlow()) {
      System.err.printf(
          "Warning: copying %s-%d took longer than its delete.retention.ms, so it may have missed tombstones or markers. Raise that config or --rate.%n",
          topic.name(), index);
    }
  }

  /** The partitions that were stored. */
  SavedTopic result(int generation, Snapshot snapshot, int replicationFactor) {
    List<SavedTopic.Partition> saved = new ArrayList<>();
    for (int index = 0; index < stored.size(); index++) {
      PartitionCopy copy = requireNonNull(partitions.get(index)).copy;
      saved.add(
          new SavedTopic.Partition(
              copy.startOffset(),
              copy.endOffset(),
              requireNonNull(stored.get(index)),
              snapshot.committedProducers().get(new TopicPartition(topic.name(), index))));
    }
    Map<String, String> configs = new TreeMap<>(topic.configs());
    configs
        .keySet()
        .removeIf(key ->
            !topic.explicitKeys().contains(key)
                || !MetadataBackup.isPortable(key)
                || key.equals(RestoreField.CONFIG));
    Map<String, String> defaults = new TreeMap<>(topic.configs());
    defaults
        .keySet()
        .removeIf(key -> configs.containsKey(key) || !SavedTopic.KEPT_DEFAULTS.contains(key));
    if (topic.configs().containsKey(DefaultReplicaMarks.REPORTED)) {
      defaults.put(DefaultReplicaMarks.REPORTED, "true");
    }
    return new SavedTopic(
        topic.name(),
        topic.id().toString(),
        generation,
        snapshot.timeMs(),
        0,
        Math.max(
            replicationFactor, DefaultReplicaMarks.of(topic.configs())), // it may await brokers
        configs,
        defaults,
        saved,
        snapshot.offsets().getOrDefault(topic.name(), List.of()).stream()
            .filter(offset -> offset.partition() < saved.size())
            .toList());
  }

  @Override
  public void close() throws IOException {
    for (Open open : partitions.values()) {
      open.writer.close();
    }
  }
}
