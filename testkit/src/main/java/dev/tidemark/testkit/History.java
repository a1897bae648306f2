package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.WithContent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The Produce responses that brokers have sent, record by record, from {@link
 * TidemarkCluster#recordHistory} until the history is closed or the cluster is reset. The
 * application under test needs no changes. Requests without a response, as with {@code acks=0}, are
 * not recorded. Thread-safe, and still readable after it is closed.
 */
public final class History implements AutoCloseable {
  private static final int MAX_WRITES = 1_000_000;

  private final TidemarkCluster cluster;
  private final Disruptions disruptions;
  private final List<Write> writes = new ArrayList<>();

  /**
   * Keyed by identity, because writes of different bytes can decode to the same text and thus be
   * equal.
   */
  private final IdentityHashMap<Write, RecordContent> contents = new IdentityHashMap<>();

  private boolean hasOverflowed;

  private record Partition(String topic, int index) {}

  History(TidemarkCluster cluster, Disruptions disruptions) {
    this.cluster = cluster;
    this.disruptions = disruptions;
  }

  synchronized void add(WithContent<Write> write) {
    hasOverflowed = writes.size() == MAX_WRITES;
    if (!hasOverflowed) {
      writes.add(write.record());
      contents.put(write.record(), write.content());
    }
  }

  /**
   * Returns all writes in response order. A retried record appears once per response.
   *
   * @throws IllegalStateException if there were more than a million
   */
  public synchronized List<Write> writes() {
    if (hasOverflowed) {
      throw new IllegalStateException(
          "a history keeps %d writes, and there were more; record a shorter part of the test"
              .formatted(MAX_WRITES));
    }
    return List.copyOf(writes);
  }

  /** Returns the acknowledged writes. */
  public List<Write> acknowledged() {
    return writes().stream().filter(Write::isAcknowledged).toList();
  }

  /**
   * Returns the acknowledged writes that cannot be read at their offsets, whether because of an
   * election, retention or compaction. Waits until each partition has a leader that has committed
   * its whole log. Being part of an open or {@linkplain #aborted aborted} transaction does not make
   * a write gone.
   */
  public List<Write> gone() {
    List<Write> gone = new ArrayList<>();
    byPartition()
        .forEach((partition, acked) -> {
          Map<Long, RecordContent> found = byOffset(log(partition).records());
          acked.stream()
              .filter(write -> !contentOf(write).equals(found.get(write.offset())))
              .forEach(gone::add);
        });
    return List.copyOf(gone);
  }

  /**
   * Returns the acknowledged writes that are duplicated: their key and value also appear in the
   * same partition at an offset for which this history has no acknowledgment. Aborted records are
   * ignored. Waits as {@link #gone} does.
   */
  public List<Write> repeated() {
    List<Write> repeated = new ArrayList<>();
    byPartition()
        .forEach((partition, acked) -> {
          LeaderLog log = log(partition);
          Map<Long, RecordContent> aborted = byOffset(log.aborted());
          Map<Long, RecordContent> found = byOffset(log.records());
          found.keySet().removeAll(aborted.keySet());
          acked.forEach(write -> found.remove(write.offset(), contentOf(write)));
          // An application's retry may carry other headers, such as a new trace id.
          Set<RecordContent> others =
              found.values().stream()
                  .map(RecordContent::withoutHeaders)
                  .collect(Collectors.toSet());
          acked.stream()
              .filter(write -> !contentOf(write).equals(aborted.get(write.offset())))
              .filter(write -> others.contains(contentOf(write).withoutHeaders()))
              .forEach(repeated::add);
        });
    return List.copyOf(repeated);
  }

  /**
   * Returns the acknowledged writes whose transaction was aborted: they are in the log, but {@code
   * read_committed} consumers skip them. Waits as {@link #gone} does.
   */
  public List<Write> aborted() {
    List<Write> aborted = new ArrayList<>();
    byPartition()
        .forEach((partition, acked) -> {
          Map<Long, RecordContent> found = byOffset(log(partition).aborted());
          acked.stream()
              .filter(write -> contentOf(write).equals(found.get(write.offset())))
              .forEach(aborted::add);
        });
    return List.copyOf(aborted);
  }

  private Map<Partition, List<Write>> byPartition() {
    return acknowledged().stream()
        .collect(
            Collectors.groupingBy(
                write -> new Partition(write.topic(), write.partition()),
                LinkedHashMap::new,
                Collectors.toList()));
  }

  /**
   * Reads the leader's log once its high watermark has reached the log end. Otherwise a new
   * leader's records above the high watermark would look lost.
   */
  private LeaderLog log(Partition partition) {
    PartitionState _ = cluster.await(partition.topic, partition.index, PartitionState::isCommitted);
    return cluster.leaderLog(partition.topic, partition.index);
  }

  private static Map<Long, RecordContent> byOffset(List<WithContent<StoredRecord>> records) {
    Map<Long, RecordContent> contents = new HashMap<>();
    records.forEach(one -> contents.put(one.record().offset(), one.content()));
    return contents;
  }

  /**
   * Returns the bytes and headers of a write, which {@link #gone} compares with the log.
   *
   * @throws IllegalArgumentException if this history did not return the write
   */
  public synchronized RecordContent contentOf(Write write) {
    RecordContent content = contents.get(write);
    if (content == null) {
      throw new IllegalArgumentException(
          write + " is not from this history; take it from writes()");
    }
    return content;
  }

  /** Stops recording. */
  @Override
  public void close() {
    cluster.run(() -> disruptions.remove(this));
  }
}
