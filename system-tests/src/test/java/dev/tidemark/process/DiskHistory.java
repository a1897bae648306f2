package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The topics of a {@link DiskLoad}, what they have acknowledged, and what must survive of that. */
final class DiskHistory {
  /** Fewer internal partitions and shorter pauses. Nothing here changes what is synced. */
  static final String NODE_CONFIGS =
      """
      offsets.topic.num.partitions=3
      transaction.state.log.num.partitions=3
      group.initial.rebalance.delay.ms=0
      log.cleaner.backoff.ms=500
      log.segment.delete.delay.ms=500
      """;

  /** The topics with this config show that a cut loses what is not synced. */
  static final Map<String, String> OPT_OUT = Map.of("flush.messages", "" + Long.MAX_VALUE);

  static final String GROUP = "readers";
  static final int PARTITIONS = 2;
  static final String SYNCED = "synced";
  private static final String COMPACTED = "compacted";
  private static final String UNSYNCED = "unsynced";
  private static final String LEDGER = "ledger";
  private static final String SYNCED_LEDGER = "synced-ledger";
  static final List<String> PLAIN_TOPICS = List.of(SYNCED, COMPACTED, UNSYNCED);
  static final List<String> LEDGERS = List.of(LEDGER, SYNCED_LEDGER);

  /** The partition for which a transaction commits its own number as the offset. */
  static final TopicPartition INPUT = new TopicPartition(SYNCED, 0);

  /** One producer, whose transactions count from 1. {@code ended} is the last acknowledged one. */
  record Transactor(String name, int round, boolean sendsOffsets, AtomicInteger ended) {
    String value(int number) {
      return name + "/" + number;
    }

    List<String> committedThrough(int last) {
      return IntStream.rangeClosed(1, last).filter(i -> !aborts(i)).mapToObj(this::value).toList();
    }
  }

  /**
   * What a check found.
   *
   * @param synced the acknowledged records of the syncing topics
   * @param compacted those of them that compaction has removed
   * @param lostUnsynced the acknowledged records that the unsynced topic lacks
   */
  record Result(int synced, int compacted, int transactions, int lostUnsynced) {}

  private record Stored(String topic, int partition, long offset, String key, String value) {}

  private final NodeCluster cluster;
  private final Collection<Stored> acknowledged = new ConcurrentLinkedQueue<>();
  private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
  private final List<Transactor> transactors = new ArrayList<>();

  /** Creates the topics. */
  DiskHistory(NodeCluster cluster) throws Exception {
    this.cluster = cluster;
    Map<String, String> compacted =
        Map.of(
            "cleanup.policy", "compact",
            "segment.ms", "1000",
            "min.cleanable.dirty.ratio", "0.01");
    cluster
        .admin()
        .createTopics(
            List.of(
                topic(SYNCED, Map.of("segment.ms", "3000")),
                topic(COMPACTED, compacted),
                topic(UNSYNCED, OPT_OUT),
                topic(LEDGER, OPT_OUT),
                topic(SYNCED_LEDGER, Map.of())))
        .all()
        .get();
    cluster.awaitMetadata();
  }

  private NewTopic topic(String name, Map<String, String> configs) {
    return new NewTopic(name, PARTITIONS, (short) cluster.nodes().size()).configs(configs);
  }

  static boolean aborts(int number) {
    return number % 3 == 0;
  }

  void onAcknowledged(RecordMetadata at, String key, String value) {
    acknowledged.add(new Stored(at.topic(), at.partition(), at.offset(), key, value));
  }

  void onCommitted(TopicPartition partition, long offset) {
    committed.merge(partition, offset, Math::max);
  }

  /** Call before the group's next member starts, which would commit lost offsets again. */
  void verifyGroup() throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets =
        cluster.admin().listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata().get();
    assertThat(offsets).containsKeys(committed.keySet().toArray(TopicPartition[]::new));
    committed.forEach((partition, offset) ->
        assertThat(offsets.get(partition).offset())
            .as("%s", partition)
            .isGreaterThanOrEqualTo(offset));
  }

  Transactor newTransactor(String client, int round, boolean sendsOffsets) {
    Transactor transactor =
        new Transactor(client + "-" + round, round, sendsOffsets, new AtomicInteger());
    transactors.add(transactor);
    return transactor;
  }

  /** Checks all that was acknowledged before this call. The load may go on meanwhile. */
  Result verify() throws Exception {
    List<Stored> expected = List.copyOf(acknowledged);
    List<Integer> ended = transactors.stream().map(one -> one.ended.get()).toList();
    List<Stored> stored = readCommitted();
    Set<Stored> missing = new HashSet<>(expected);
    stored.forEach(missing::remove);
    assertThat(in(SYNCED, missing)).as("lost synced records").isEmpty();
    Map<String, Long> newest = new HashMap<>();
    in(COMPACTED, stored).forEach(one -> newest.put(one.key, one.offset));
    assertThat(in(COMPACTED, missing))
        .as("compaction removes only replaced records")
        .allMatch(one -> newest.getOrDefault(one.key, -1L) > one.offset);
    for (int i = 0; i < ended.size(); i++) {
      Transactor transactor = transactors.get(i);
      verifyLedger(transactor, ended.get(i), in(SYNCED_LEDGER, stored));
      // The last transaction's markers, which sync the other logs, may not have been written.
      verifyLedger(transactor, ended.get(i) - 1, in(LEDGER, stored));
      if (transactor.sendsOffsets) {
        verifyOffset(transactor, ended.get(i), runs(transactor));
      }
    }
    return new Result(
        expected.size() - in(UNSYNCED, expected).size(),
        in(COMPACTED, missing).size(),
        ended.stream().mapToInt(Integer::intValue).sum(),
        in(UNSYNCED, missing).size());
  }

  private static List<Stored> in(String topic, Collection<Stored> records) {
    return records.stream().filter(one -> one.topic.equals(topic)).toList();
  }

  private static void verifyLedger(Transactor transactor, int lastDurable, List<Stored> ledger) {
    assertThat(ledger.stream().map(Stored::value).filter(v -> v.startsWith(transactor.name + "/")))
        .as("the committed transactions of %s", transactor.name)
        .startsWith(transactor.committedThrough(lastDurable).toArray(String[]::new))
        .isSubsetOf(transactor.committedThrough(transactor.ended.get() + 1))
        .doesNotHaveDuplicates();
  }

  private boolean runs(Transactor transactor) {
    return transactor.round == transactors.getLast().round;
  }

  private void verifyOffset(Transactor transactor, int ended, boolean runs) throws Exception {
    // The producer that still runs nearly always has a pending offset, and its marker may be due.
    int lastDurable = runs ? ended - 1 : ended;
    var stable = new ListConsumerGroupOffsetsOptions().requireStable(!runs);
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    Await.until(
        "a stable offset of " + transactor.name,
        () -> {
          offsets.putAll(
              cluster
                  .admin()
                  .listConsumerGroupOffsets(transactor.name, stable)
                  .partitionsToOffsetAndMetadata()
                  .get());
          return offsets.get(INPUT) != null;
        });
    assertThat(offsets.values().stream().map(one -> (int) one.offset()))
        .as("the offset of %s, whose transaction %d completed", transactor.name, lastDurable)
        .noneMatch(DiskHistory::aborts)
        .allMatch(offset -> offset >= (aborts(lastDurable) ? lastDurable - 1 : lastDurable));
  }

  /** Reads up to the high watermarks, which a hanging transaction would prevent. */
  private List<Stored> readCommitted() throws Exception {
    List<TopicPartition> partitions =
        Stream.concat(PLAIN_TOPICS.stream(), LEDGERS.stream())
            .flatMap(t -> IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(t, i)))
            .toList();
    List<Stored> stored = new ArrayList<>();
    try (var uncommitted = consumer("read_uncommitted");
        var consumer = consumer("read_committed")) {
      Map<TopicPartition, Long> ends = uncommitted.endOffsets(partitions);
      consumer.assign(partitions);
      cluster.await(
          "the last stable offsets to reach " + ends,
          () -> {
            for (var one : consumer.poll(Duration.ofMillis(100))) {
              stored.add(
                  new Stored(one.topic(), one.partition(), one.offset(), one.key(), one.value()));
            }
            return ends.entrySet().stream()
                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
          });
    }
    return stored;
  }

  private KafkaConsumer<String, String> consumer(String isolation) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "isolation.level",
            isolation,
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            50,
            "max.poll.records",
            Integer.MAX_VALUE),
        new StringDeserializer(),
        new StringDeserializer());
  }
}
