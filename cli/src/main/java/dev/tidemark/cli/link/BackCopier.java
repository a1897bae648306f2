package dev.tidemark.cli.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.tls.TlsErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Produces the records that promoted topics have taken to the same partitions of the source, and
 * maps the groups' offsets to those that the source assigns.
 *
 * <p>Each chunk is one transaction that also commits the progress, as the offsets of a group of its
 * own. So a run after a crash repeats no record for {@code read_committed} consumers.
 */
final class BackCopier implements AutoCloseable {
  static final String BEGUN = ":begun";

  private static final Duration POLL = Duration.ofMillis(200);
  private static final long CHUNK_BYTES = 8 << 20;
  private static final int RECORD_OVERHEAD_BYTES = 200;
  private static final int MAX_RECORD_BYTES = 64 << 20;

  private final Site source;
  private final String id;
  private final KafkaConsumer<byte[], byte[]> reader;
  private final KafkaConsumer<byte[], byte[]> progress;
  private final KafkaProducer<byte[], byte[]> writer;
  private final Map<TopicPartition, Long> writtenEnds = new HashMap<>();
  private final Map<OffsetSync.Key, OffsetAndMetadata> committed = new HashMap<>();

  /** A record's offset here, and its future one at the source. */
  private record Copy(long offset, Future<RecordMetadata> sent) {}

  /**
   * The part of a partition to copy.
   *
   * @param sharedEndOffset below it, both clusters have the same records
   * @param promotion names the promotion, so that the progress of an earlier one is not resumed
   * @param wasFenced whether an earlier run has fenced the topic, so that clients may have gone
   *     back
   */
  record Range(
      long sharedEndOffset, long startOffset, long endOffset, String promotion, boolean wasFenced) {
    static String promotionOf(TopicFacts topic) {
      return topic.id() + ":" + topic.link().firstEpoch();
    }

    /**
     * Stands in for {@link #promotion} in the progress until the groups have their first offsets.
     */
    String begun() {
      return promotion + BEGUN;
    }
  }

  BackCopier(String link, Properties local, Site source, Properties remote) {
    this.source = source;
    this.id = idOf(link);
    this.reader =
        consumer(
            local,
            Map.of(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "none",
                "max.poll.records",
                "10000"));
    this.progress = consumer(remote, Map.of("group.id", id));
    Properties producing =
        with(
            remote,
            Map.of(
                "transactional.id",
                id,
                "compression.type",
                "gzip",
                "max.request.size",
                "" + MAX_RECORD_BYTES,
                "buffer.memory",
                "" + MAX_RECORD_BYTES));
    this.writer =
        new KafkaProducer<>(producing, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** The transactional id, and the group that holds the progress. */
  static String idOf(String link) {
    return "tidemark-copy-back-" + link;
  }

  private static KafkaConsumer<byte[], byte[]> consumer(Properties base, Map<String, String> own) {
    Properties configs = with(base, own);
    configs.put("enable.auto.commit", "false");
    configs.put("allow.auto.create.topics", "false");
    return new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private static Properties with(Properties base, Map<String, String> own) {
    Properties configs = new Properties();
    configs.putAll(base);
    configs.putAll(own);
    return configs;
  }

  /**
   * Ends the transaction of a run that crashed, and fails if the user lacks a right. Call before
   * the fence, so that a later run can tell an interrupted copy from one whose progress has
   * expired.
   */
  void begin(Map<TopicPartition, Range> ranges) throws IOException, InterruptedException {
    writer.initTransactions();
    Map<TopicPartition, OffsetAndMetadata> stored = progress.committed(ranges.keySet());
    Map<OffsetSync.Key, OffsetAndMetadata> begun = new HashMap<>();
    ranges.forEach((partition, range) -> {
      if (!range.wasFenced && !hasMetadata(stored.get(partition), range.promotion)) {
        begun.put(new OffsetSync.Key(id, partition), new OffsetAndMetadata(0, range.begun()));
      }
    });
    GroupOffsets.requireNone(source.offsets().commit(begun));
  }

  private static boolean hasMetadata(@Nullable OffsetAndMetadata offset, String metadata) {
    return offset != null && offset.metadata().equals(metadata);
  }

  /**
   * Returns how many records this run has copied.
   *
   * @param groups the groups' offsets here
   * @param patience how long the reading may make no progress
   */
  long copy(
      Map<TopicPartition, Range> ranges,
      Map<OffsetSync.Key, OffsetAndMetadata> groups,
      Duration patience)
      throws IOException, InterruptedException {
    seek(ranges, groups);
    storeProgress(ranges);
    long copied = 0;
    long lastProgressMs = LeaderReports.nowMs();
    while (!isComplete(ranges)) {
      long count = copyChunk(ranges, groups);
      copied += count;
      if (count > 0) {
        lastProgressMs = LeaderReports.nowMs();
      } else if (LeaderReports.nowMs() - lastProgressMs > patience.toMillis()) {
        throw new IOException(
            "This cluster returns no more records. Run the command again to go on.");
      }
    }
    storeProgress(ranges);
    return copied;
  }

  /** Also where there was no record, so that a later run leaves those groups alone. */
  private void storeProgress(Map<TopicPartition, Range> ranges)
      throws IOException, InterruptedException {
    Map<OffsetSync.Key, OffsetAndMetadata> finished = new HashMap<>();
    ranges.forEach((partition, range) ->
        finished.put(
            new OffsetSync.Key(id, partition),
            new OffsetAndMetadata(reader.position(partition), range.promotion)));
    GroupOffsets.requireNone(source.offsets().commit(finished));
  }

  /** The source's offsets after the last records that this run has copied. */
  Map<TopicPartition, Long> writtenEnds() {
    return writtenEnds;
  }

  /** The groups' offsets that this run has committed at the source. */
  Map<OffsetSync.Key, OffsetAndMetadata> committed() {
    return committed;
  }

  private void seek(
      Map<TopicPartition, Range> ranges, Map<OffsetSync.Key, OffsetAndMetadata> groups)
      throws IOException, InterruptedException {
    Map<TopicPartition, OffsetAndMetadata> stored = progress.committed(ranges.keySet());
    reader.assign(ranges.keySet());
    Map<OffsetSync.Key, OffsetAndMetadata> mapped = new HashMap<>();
    ranges.forEach((partition, range) -> {
      OffsetAndMetadata done = stored.get(partition);
      long next = done != null && done.metadata().equals(range.promotion) ? done.offset() : 0;
      reader.seek(partition, Math.max(next, range.startOffset));
    });
    Set<String> topics =
        ranges.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    var current = source.offsets().read(GroupOffsets.groupsOf(groups), topics, false);
    groups.forEach((key, offset) -> {
      Range range = requireNonNull(ranges.get(key.partition()));
      OffsetAndMetadata done = stored.get(key.partition());
      boolean hasProgress = hasMetadata(done, range.promotion);
      long shared = Math.min(offset.offset(), range.sharedEndOffset);
      boolean isFirstRun = (!hasProgress && !range.wasFenced) || hasMetadata(done, range.begun());
      boolean isMapped = hasProgress && range.wasFenced;
      // Otherwise the progress is lost, or the topic was made writable again since.
      if (isFirstRun || (!isMapped && GroupOffsets.offsetOf(current, key) < shared)) {
        mapped.put(key, withoutEpoch(shared, offset));
      }
    });
    commit(mapped);
  }

  private boolean isComplete(Map<TopicPartition, Range> ranges) {
    return ranges.entrySet().stream()
        .allMatch(one -> reader.position(one.getKey()) >= one.getValue().endOffset);
  }

  private long copyChunk(
      Map<TopicPartition, Range> ranges, Map<OffsetSync.Key, OffsetAndMetadata> groups)
      throws IOException, InterruptedException {
    Map<TopicPartition, List<Copy>> chunk = new HashMap<>();
    long bytes = 0;
    ConsumerRecords<byte[], byte[]> records = reader.poll(POLL);
    if (records.isEmpty()) {
      return 0;
    }
    writer.beginTransaction();
    while (!records.isEmpty()) {
      for (ConsumerRecord<byte[], byte[]> record : records) {
        Long timestamp = record.timestamp() < 0 ? null : Long.valueOf(record.timestamp());
        var sent =
            writer.send(
                new ProducerRecord<>(
                    record.topic(),
                    record.partition(),
                    timestamp,
                    record.key(),
                    record.value(),
                    record.headers()));
        chunk
            .computeIfAbsent(
                new TopicPartition(record.topic(), record.partition()), any -> new ArrayList<>())
            .add(new Copy(record.offset(), sent));
        bytes += RECORD_OVERHEAD_BYTES + record.serializedKeySize() + record.serializedValueSize();
      }
      records = bytes < CHUNK_BYTES ? reader.poll(Duration.ZERO) : ConsumerRecords.empty();
    }
    writer.flush();
    // Before the commit: if that fails, the next run maps these offsets again.
    commit(map(chunk, groups));
    Map<TopicPartition, OffsetAndMetadata> done = new HashMap<>();
    chunk.forEach((partition, copies) ->
        done.put(
            partition,
            new OffsetAndMetadata(
                copies.get(copies.size() - 1).offset + 1,
                requireNonNull(ranges.get(partition)).promotion)));
    writer.sendOffsetsToTransaction(done, progress.groupMetadata());
    writer.commitTransaction();
    for (var copies : chunk.entrySet()) {
      writtenEnds.put(
          copies.getKey(), offsetAfter(copies.getValue().get(copies.getValue().size() - 1)));
    }
    return chunk.values().stream().mapToLong(List::size).sum();
  }

  /** A group goes on after the copy of the last record that it has read. */
  private static Map<OffsetSync.Key, OffsetAndMetadata> map(
      Map<TopicPartition, List<Copy>> chunk, Map<OffsetSync.Key, OffsetAndMetadata> groups)
      throws IOException, InterruptedException {
    Map<OffsetSync.Key, OffsetAndMetadata> mapped = new HashMap<>();
    for (var group : groups.entrySet()) {
      Optional<Copy> last =
          chunk.getOrDefault(group.getKey().partition(), List.of()).stream()
              .takeWhile(copy -> copy.offset < group.getValue().offset())
              .reduce((earlier, later) -> later);
      if (last.isPresent()) {
        mapped.put(group.getKey(), withoutEpoch(offsetAfter(last.get()), group.getValue()));
      }
    }
    return mapped;
  }

  private static long offsetAfter(Copy copy) throws IOException, InterruptedException {
    try {
      return copy.sent.get().offset() + 1;
    } catch (ExecutionException e) {
      throw new IOException(
          "The source rejected a record: " + TlsErrors.rootMessage(e), e.getCause());
    }
  }

  /**
   * The source will never reach this cluster's leader epochs, and consumers would wait for them.
   */
  private static OffsetAndMetadata withoutEpoch(long offset, OffsetAndMetadata original) {
    return new OffsetAndMetadata(offset, original.metadata());
  }

  private void commit(Map<OffsetSync.Key, OffsetAndMetadata> mapped)
      throws IOException, InterruptedException {
    SortedMap<String, IOException> failures = source.offsets().commit(mapped);
    if (!failures.isEmpty()) {
      String group = failures.firstKey();
      IOException failure = requireNonNull(failures.get(group));
      throw GroupOffsets.isActive(failure)
          ? new IOException(
              "The group %s has members in the source. Stop them, and run the command again."
                  .formatted(group))
          : failure;
    }
    committed.putAll(mapped);
  }

  @Override
  public void close() {
    writer.close(Duration.ZERO);
    progress.close(CloseOptions.timeout(Duration.ZERO));
    reader.close(CloseOptions.timeout(Duration.ZERO));
  }
}
