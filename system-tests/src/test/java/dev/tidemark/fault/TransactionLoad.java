package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Commits and aborts transactions that write to every partition of a topic. A {@code
 * read_committed} consumer during the run, and afterwards one in each node's rack, must get the
 * same transactions from every partition: once each, in order, all committed ones and no aborted
 * one.
 */
final class TransactionLoad implements FeatureLoad {
  static final String TOPIC = "ledger";
  static final String TRANSACTIONAL_ID = "bookkeeper";

  /** Every transaction overwrites this key, which gives compaction something to remove. */
  private static final String BALANCE = "balance";

  private static final int BALANCE_BYTES = 2000;
  private static final long PAUSE_MS = 20;

  private final NodeCluster cluster;
  private final Random random;
  private final ClientLoop loop = new ClientLoop("transactions", PAUSE_MS, this::commitOrAbort);
  private final Map<String, Reader> readers = new LinkedHashMap<>();
  private final Set<String> committed = new HashSet<>();

  /**
   * The transactions whose commit was requested, in order. A commit may succeed without a response.
   */
  private final List<String> mayBeCommitted = new ArrayList<>();

  private volatile @Nullable KafkaProducer<String, byte[]> producer;
  private List<Writer.Acknowledged> lastCommit = List.of();
  private int transactions;
  private int producers;

  /** Returns once the coordinator is available. Its topic can only be created with all nodes up. */
  TransactionLoad(NodeCluster cluster, long seed) throws Exception {
    this.cluster = cluster;
    this.random = new Random(seed);
    commitEventually();
    startReader("the reader during the run", "");
    loop.start();
  }

  private void startReader(String name, String rack) {
    Map<String, String> configs = new HashMap<>(cluster.connection(TestSecurity.USER));
    configs.put("isolation.level", "read_committed");
    readers.put(name, new Reader(configs, TOPIC, FaultRun.PARTITIONS, rack));
  }

  private void commitOrAbort() throws Exception {
    transact(random.nextInt(3) > 0);
  }

  private void commitEventually() throws Exception {
    Await.until(
        "a committed transaction",
        () -> {
          try {
            transact(true);
            return true;
          } catch (KafkaException | ExecutionException e) {
            if (!ClientLoop.isRetriable(e)) {
              throw e;
            }
            return false;
          }
        });
  }

  /** After an error the application restarts, and its next producer ends the open transaction. */
  private void transact(boolean commit) throws Exception {
    try {
      if (producer == null) {
        producer = newProducer();
        producer.initTransactions();
      }
      String key = "transaction-" + ++transactions;
      producer.beginTransaction();
      List<Writer.Acknowledged> records = send(key);
      if (commit) {
        mayBeCommitted.add(key);
        producer.commitTransaction();
        committed.add(key);
        lastCommit = records;
      } else {
        producer.abortTransaction();
      }
    } catch (KafkaException | ExecutionException e) {
      closeProducer();
      throw e;
    }
  }

  private List<Writer.Acknowledged> send(String key) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int partition = 0; partition < FaultRun.PARTITIONS; partition++) {
      var _ =
          producer.send(new ProducerRecord<>(TOPIC, partition, BALANCE, new byte[BALANCE_BYTES]));
      sent.add(producer.send(new ProducerRecord<>(TOPIC, partition, key, new byte[0])));
    }
    List<Writer.Acknowledged> records = new ArrayList<>();
    for (Future<RecordMetadata> future : sent) {
      records.add(new Writer.Acknowledged(future.get().partition(), future.get().offset(), key));
    }
    return records;
  }

  private KafkaProducer<String, byte[]> newProducer() {
    producers++;
    Map<String, Object> configs = new HashMap<>(cluster.connection(TestSecurity.USER));
    configs.put("transactional.id", TRANSACTIONAL_ID);
    configs.put("request.timeout.ms", 3000);
    configs.put("delivery.timeout.ms", 8000);
    configs.put("retry.backoff.ms", 20);
    configs.put("max.block.ms", 8000);
    return new KafkaProducer<>(configs, new StringSerializer(), new ByteArraySerializer());
  }

  private void closeProducer() {
    KafkaProducer<String, byte[]> open = producer;
    producer = null;
    if (open != null) {
      open.close(Duration.ZERO);
    }
  }

  /** A hanging transaction keeps the readers from the last commit. */
  @Override
  public void finish() throws Exception {
    loop.stopWhen("the end of a transaction", () -> true);
    commitEventually();
    for (NodeUnderTest node : cluster.nodes()) {
      startReader("the reader at node " + node.id(), FaultRun.rackOf(node.id()));
    }
    for (Reader reader : readers.values()) {
      reader.awaitPast(lastCommit);
    }
  }

  @Override
  public void abandon() throws InterruptedException {
    loop.abandon();
    closeProducer();
    Reader.stopAll(readers.values());
  }

  @Override
  public void check() {
    List<String> visible = transactionsReadBy(readers.values().iterator().next(), 0);
    assertThat(visible).as("the transactions read").containsAll(committed);
    List<String> expected = mayBeCommitted.stream().filter(Set.copyOf(visible)::contains).toList();
    readers.forEach((name, reader) -> {
      assertThat(reader.violations()).as(name).isEmpty();
      for (int partition = 0; partition < FaultRun.PARTITIONS; partition++) {
        assertThat(transactionsReadBy(reader, partition))
            .as("%s, partition %d", name, partition)
            .containsExactlyElementsOf(expected);
      }
    });
  }

  private static List<String> transactionsReadBy(Reader reader, int partition) {
    return reader.polled().stream()
        .filter(record -> record.partition() == partition && !record.key().equals(BALANCE))
        .map(Polled::key)
        .toList();
  }

  @Override
  public String toString() {
    return "%d of %d transactions committed by %d producers"
        .formatted(committed.size(), transactions, producers);
  }
}
