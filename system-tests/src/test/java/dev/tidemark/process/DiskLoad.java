package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.ClientLoop;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Needed;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The clients of one round between power cuts: plain writes, a consumer group, and transactions of
 * the Java client (version 2) and of librdkafka (version 1). All rounds use the same ids.
 */
final class DiskLoad implements AutoCloseable {
  private static final Path PYTHON = Path.of("../.ci/tools/python/bin/python");
  private static final int PAUSE_MS = 20;
  private static final int PATIENCE_MS = 180_000;
  private static final int KEYS = 20;

  private final NodeCluster cluster;
  private final DiskHistory history;
  private final int round;
  private final List<ClientLoop> loops = new ArrayList<>();
  private final List<Runnable> closers = new ArrayList<>();

  DiskLoad(NodeCluster cluster, DiskHistory history, int round) throws Exception {
    Needed.of(Files.exists(PYTHON), "the clients of .ci/install-tools");
    this.cluster = cluster;
    this.history = history;
    this.round = round;
    addLibrdkafkaTransactions();
    addJavaTransactions();
    addWrites();
    addGroup();
    loops.forEach(ClientLoop::start);
  }

  /** Waits until each client has succeeded several more times. */
  void awaitProgress() throws Exception {
    List<Integer> before = loops.stream().map(ClientLoop::steps).toList();
    for (int i = 0; i < loops.size(); i++) {
      ClientLoop loop = loops.get(i);
      int goal = before.get(i) + 6;
      cluster.await("progress of " + loop.name(), () -> loop.steps() >= goal);
    }
  }

  /** Alternates, so that no marker of this round ends a transaction that the last left hanging. */
  private int ledgerPartition() {
    return round % DiskHistory.PARTITIONS;
  }

  private Map<String, Object> configs(Map<String, Object> more) {
    Map<String, Object> configs = new HashMap<>(more);
    configs.put("bootstrap.servers", cluster.bootstrap());
    configs.put("request.timeout.ms", 5_000);
    return configs;
  }

  private KafkaProducer<String, String> producer(Map<String, Object> more) {
    var producer =
        new KafkaProducer<>(configs(more), new StringSerializer(), new StringSerializer());
    closers.add(() -> producer.close(Duration.ZERO));
    return producer;
  }

  private KafkaConsumer<String, String> consumer(Map<String, Object> more) {
    return new KafkaConsumer<>(configs(more), new StringDeserializer(), new StringDeserializer());
  }

  private void addWrites() {
    KafkaProducer<String, String> producer = producer(Map.of());
    AtomicInteger count = new AtomicInteger();
    ClientLoop.Step step =
        () -> {
          int number = count.incrementAndGet();
          String key = "key-" + number % KEYS;
          String value = round + "-" + number + "x".repeat(number % 10 == 0 ? 5_000 : 100);
          List<Future<RecordMetadata>> sent = new ArrayList<>();
          for (String topic : DiskHistory.PLAIN_TOPICS) {
            sent.add(producer.send(new ProducerRecord<>(topic, key, value)));
          }
          for (Future<RecordMetadata> one : sent) {
            history.onAcknowledged(one.get(), key, value);
          }
          if (number % 3 == 0 && number <= 18) { // large enough to skip the journal, but few
            String large = value + "y".repeat(140_000);
            var record = new ProducerRecord<>(DiskHistory.SYNCED, key, large);
            history.onAcknowledged(producer.send(record).get(), key, large);
          }
        };
    loops.add(new ClientLoop("the writer", PAUSE_MS, step));
  }

  private void addGroup() {
    // A static member takes the place of the last round's without waiting for its session.
    KafkaConsumer<String, String> consumer =
        consumer(
            Map.of(
                "group.id",
                DiskHistory.GROUP,
                "group.instance.id",
                "reader",
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false));
    closers.add(() -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
    consumer.subscribe(List.of(DiskHistory.SYNCED));
    ClientLoop.Step step = () -> Await.until("an offset commit", () -> pollAndCommit(consumer));
    loops.add(new ClientLoop("the group", PAUSE_MS, step));
  }

  private boolean pollAndCommit(KafkaConsumer<String, String> consumer) {
    var records = consumer.poll(Duration.ofSeconds(1));
    if (records.isEmpty()) {
      return false;
    }
    try {
      consumer.commitSync();
      records
          .nextOffsets()
          .forEach((partition, next) -> history.onCommitted(partition, next.offset()));
      return true;
    } catch (CommitFailedException | RebalanceInProgressException e) {
      return false; // the next poll joins again
    }
  }

  private void addJavaTransactions() {
    KafkaProducer<String, String> producer =
        producer(
            Map.of(
                "transactional.id", "java",
                "transaction.timeout.ms", PATIENCE_MS,
                "max.block.ms", PATIENCE_MS));
    DiskHistory.Transactor transactor = history.newTransactor("java", round, true);
    ConsumerGroupMetadata group;
    try (var member =
        consumer(Map.of("group.id", transactor.name(), "enable.auto.commit", false))) {
      group = member.groupMetadata();
    }
    AtomicInteger count = new AtomicInteger();
    ClientLoop.Step step =
        () -> {
          int number = count.incrementAndGet();
          if (number == 1) {
            producer.initTransactions();
          }
          producer.beginTransaction();
          for (String topic : DiskHistory.LEDGERS) {
            String value = transactor.value(number);
            producer.send(new ProducerRecord<>(topic, ledgerPartition(), null, value)).get();
          }
          producer.sendOffsetsToTransaction(
              Map.of(DiskHistory.INPUT, new OffsetAndMetadata(number)), group);
          if (DiskHistory.aborts(number)) {
            producer.abortTransaction();
          } else {
            producer.commitTransaction();
          }
          transactor.ended().set(number);
        };
    loops.add(new ClientLoop("the Java client's transactions", PAUSE_MS, step));
  }

  private void addLibrdkafkaTransactions() throws Exception {
    Path errors = Installation.get().newDirectory("librdkafka").resolve("errors");
    ProcessBuilder command =
        new ProcessBuilder(
            PYTHON.toString(),
            "-B",
            "src/test/clients/transact_with_librdkafka.py",
            cluster.bootstrap(),
            "" + ledgerPartition());
    command.command().addAll(DiskHistory.LEDGERS);
    Process process = command.redirectError(errors.toFile()).start();
    closers.add(process::destroyForcibly);
    BufferedReader results = process.inputReader();
    DiskHistory.Transactor transactor = history.newTransactor("librdkafka", round, false);
    ClientLoop.Step step =
        () -> {
          int number = transactor.ended().get() + 1;
          String outcome = DiskHistory.aborts(number) ? "abort " : "commit ";
          process.outputWriter().append(outcome + transactor.value(number) + "\n").flush();
          // Unlike a read, this wait can be interrupted.
          Await.until("librdkafka's transaction", () -> results.ready() || !process.isAlive());
          assertThat(results.readLine()).as(Files.readString(errors)).isEqualTo("done");
          transactor.ended().set(number);
        };
    loops.add(new ClientLoop("librdkafka's transactions", 0, step));
  }

  /** Stops the clients where they are, without ending their transactions. */
  @Override
  public void close() {
    loops.forEach(ClientLoop::abandon);
    try {
      loops.forEach(ClientLoop::join);
    } finally {
      closers.forEach(Runnable::run);
    }
  }
}
