package dev.tidemark.matrix;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a log, and knows from the acknowledgments what a consumer must read. */
final class LogWriter {
  /** The least that a topic can have. */
  static final int SEGMENT_BYTES = 1 << 20;

  /** This many records fill more than a segment. */
  static final int SEGMENT_RECORDS = 70;

  private static final String VALUE = "x".repeat(16_000);
  private static final int BATCH_BYTES = 4 * (VALUE.length() + 100);
  private static final int TRANSACTION_RECORDS = 10;

  private final String servers;
  private final String topic;
  private final List<Entry> entries = new ArrayList<>();
  private final Set<Entry> aborted = new HashSet<>();
  private int nextKey;

  LogWriter(String servers, String topic) {
    this.servers = servers;
    this.topic = topic;
  }

  /** A writer for a restore of this log, which lacks the aborted records. */
  LogWriter restoredAs(String name) {
    LogWriter restored = new LogWriter(servers, name);
    restored.entries.addAll(expected(true));
    restored.nextKey = nextKey;
    return restored;
  }

  List<String> newKeys(int count) {
    List<String> keys = new ArrayList<>();
    while (keys.size() < count) {
      keys.add("k" + nextKey++);
    }
    return keys;
  }

  void append(List<String> keys) throws Exception {
    append(keys, Map.of());
  }

  /** For a compacted log, in which an idempotent producer leaves an empty batch on Kafka too. */
  void appendWithoutIdempotence(List<String> keys) throws Exception {
    append(keys, Map.of("enable.idempotence", false, "max.in.flight.requests.per.connection", 1));
  }

  private void append(List<String> keys, Map<String, Object> configs) throws Exception {
    var producer = producer(configs);
    try {
      entries.addAll(send(producer, keys));
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  /** Commits the last transaction, and aborts every second one before it. */
  void appendInTransactions(List<String> keys) throws Exception {
    var producer = producer(Map.of("transactional.id", topic));
    try {
      producer.initTransactions();
      for (int from = 0; from < keys.size(); from += TRANSACTION_RECORDS) {
        producer.beginTransaction();
        List<Entry> sent = send(producer, keys.subList(from, from + TRANSACTION_RECORDS));
        entries.addAll(sent);
        if ((keys.size() - from) / TRANSACTION_RECORDS % 2 == 0) {
          producer.abortTransaction();
          aborted.addAll(sent);
        } else {
          producer.commitTransaction();
        }
      }
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private KafkaProducer<String, String> producer(Map<String, Object> more) {
    Map<String, Object> configs = new HashMap<>(more);
    configs.putAll(
        Map.of("bootstrap.servers", servers, "batch.size", BATCH_BYTES, "linger.ms", 10_000));
    return new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer());
  }

  private List<Entry> send(KafkaProducer<String, String> producer, List<String> keys)
      throws Exception {
    List<Future<RecordMetadata>> acks =
        keys.stream().map(key -> producer.send(new ProducerRecord<>(topic, key, VALUE))).toList();
    producer.flush();
    List<Entry> sent = new ArrayList<>();
    for (int index = 0; index < keys.size(); index++) {
      sent.add(new Entry(0, acks.get(index).get().offset(), keys.get(index)));
    }
    return sent;
  }

  /** From now on, expects only the latest record of each key. */
  void expectCompaction() {
    Map<String, Entry> latest = new HashMap<>();
    entries.forEach(entry -> latest.put(entry.key(), entry));
    entries.retainAll(latest.values());
  }

  void expectStartAt(long offset) {
    entries.removeIf(entry -> entry.offset() < offset);
  }

  List<Entry> expected(boolean readCommitted) {
    return entries.stream().filter(entry -> !readCommitted || !aborted.contains(entry)).toList();
  }

  Entry last() {
    return entries.getLast();
  }
}
