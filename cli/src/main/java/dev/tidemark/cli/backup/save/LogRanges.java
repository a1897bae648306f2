package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.backup.transfer.OffsetKind;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.HiddenTopics;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads where the logs of some topics start and end. It omits all partitions of a topic that is
 * deleted meanwhile, or of which one is unavailable.
 */
final class LogRanges implements AutoCloseable {
  private static final Duration TRANSACTION_WAIT = Duration.ofSeconds(10);

  private final ClusterAccess cluster;
  private final Leaders leaders;
  private final List<TopicFacts> topics;

  /**
   * The part of a log to copy.
   *
   * @param bytes the size of the log, or 0 if no broker has reported it
   */
  record Range(long startOffset, long endOffset, long bytes) {
    /** Estimates the bytes that follow these chunks. */
    long bytesAfter(List<Chunk> chunks) {
      long from = chunks.isEmpty() ? startOffset : chunks.get(chunks.size() - 1).endOffset();
      return from >= endOffset
          ? 0
          : (long) ((double) bytes * (endOffset - from) / (endOffset - startOffset));
    }
  }

  LogRanges(ClusterAccess cluster, Collection<TopicFacts> topics) {
    this.cluster = cluster;
    this.leaders = cluster.newLeaders();
    this.topics = new ArrayList<>(topics);
  }

  Map<TopicPartition, Long> starts() throws InterruptedException {
    return read(OffsetKind.LOG_START, any -> true);
  }

  Map<TopicPartition, Range> current(boolean withSizes)
      throws ClusterException, InterruptedException {
    return join(
        starts(), read(OffsetKind.HIGH_WATERMARK, any -> true), withSizes ? sizes() : Map.of());
  }

  /**
   * A transaction's commit is acknowledged before its markers are written. So this reads the end
   * offsets once the transactions that are open now have ended, or have had the time to.
   *
   * @param first the topics whose ends are read before the others
   */
  Map<TopicPartition, Range> afterTransactions(Map<TopicPartition, Long> starts, Set<String> first)
      throws InterruptedException {
    awaitTransactions(read(OffsetKind.HIGH_WATERMARK, any -> true));
    Map<TopicPartition, Long> ends = read(OffsetKind.HIGH_WATERMARK, first::contains);
    ends.putAll(read(OffsetKind.HIGH_WATERMARK, name -> !first.contains(name)));
    // Last of all, so that the backup has the schema of every record in it.
    ends.putAll(read(OffsetKind.HIGH_WATERMARK, SchemasTopic.NAME::equals));
    return join(starts, ends, Map.of());
  }

  private Map<TopicPartition, Range> join(
      Map<TopicPartition, Long> starts,
      Map<TopicPartition, Long> ends,
      Map<TopicPartition, Long> sizes) {
    Map<TopicPartition, Range> ranges = new HashMap<>();
    for (TopicPartition one : TopicFacts.partitionsOf(topics)) {
      ranges.put(
          one,
          new Range(
              requireNonNull(starts.get(one)),
              requireNonNull(ends.get(one)),
              sizes.getOrDefault(one, 0L)));
    }
    return ranges;
  }

  private Map<TopicPartition, Long> read(OffsetKind kind, Predicate<String> names)
      throws InterruptedException {
    List<TopicFacts> wanted = topics.stream().filter(topic -> names.test(topic.name())).toList();
    Map<TopicPartition, Long> found = new HashMap<>();
    try {
      cluster.retries.call("read the offsets", () -> kind.read(leaders, wanted, found));
    } catch (ClusterException e) {
      System.err.println("Warning: " + e.getMessage() + ".");
    }
    topics.removeIf(
        topic -> names.test(topic.name()) && !found.keySet().containsAll(topic.topicPartitions()));
    return found;
  }

  private void awaitTransactions(Map<TopicPartition, Long> ends) throws InterruptedException {
    Duration wait = Collections.min(List.of(TRANSACTION_WAIT, cluster.retries.timeout()));
    try {
      new Retries(wait).call("see all transactions end", () -> requireStable(ends));
    } catch (ClusterException e) {
      System.err.println(
          "Warning: " + e.getMessage() + ". A restore treats open transactions as aborted.");
    }
  }

  private boolean requireStable(Map<TopicPartition, Long> ends) throws IOException {
    Map<TopicPartition, Long> open = OffsetKind.LAST_STABLE.read(leaders, topics, new HashMap<>());
    open.entrySet().removeIf(one -> one.getValue() >= ends.getOrDefault(one.getKey(), 0L));
    if (!open.isEmpty()) {
      throw new IOException("one is open in " + Phrases.firstAndCount(List.copyOf(open.keySet())));
    }
    return true;
  }

  private Map<TopicPartition, Long> sizes() throws ClusterException, InterruptedException {
    Map<TopicPartition, Long> sizes = new HashMap<>();
    cluster.retries.call("list the brokers", cluster.calls::brokers).stream()
        .filter(broker -> !broker.isFenced())
        .flatMap(broker -> HiddenTopics.logDirs(cluster.calls, broker).stream())
        .flatMap(logDir -> logDir.topics().stream())
        .forEach(topic -> {
          for (var one : topic.partitions()) {
            sizes.merge(
                new TopicPartition(topic.name(), one.partitionIndex()),
                one.partitionSize(),
                Math::max);
          }
        });
    List<TopicFacts> tiered = topics.stream().filter(TopicFacts::isTiered).toList();
    if (!tiered.isEmpty()) {
      cluster
          .retries
          .call(
              "size the history",
              () -> LeaderReports.fetch(cluster.calls, TopicFacts.partitionsOf(tiered)))
          .addHistoryTo(sizes);
    }
    return sizes;
  }

  @Override
  public void close() {
    leaders.close();
  }
}
