package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** The members of one share group, each on its own thread. They accept every record. */
final class ShareConsumers implements AutoCloseable {
  static final int RECORD_BYTES = 100;
  private static final Duration POLL = Duration.ofMillis(500);

  private final Cluster cluster;
  private final Topic topic;
  private final AtomicLong delivered = new AtomicLong();
  private final AtomicLong accepted = new AtomicLong();
  private final List<Double> latenciesMs = Collections.synchronizedList(new ArrayList<>());
  private final List<Future<Boolean>> members = new ArrayList<>();
  private volatile boolean closed;

  /** Returns once all members have an assignment. */
  ShareConsumers(Cluster cluster, Topic topic, int count) throws Exception {
    this.cluster = cluster;
    this.topic = topic;
    var earliest =
        new AlterConfigOp(
            new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    cluster
        .admin()
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic.name()), List.of(earliest)))
        .all()
        .get();
    for (int i = 0; i < count; i++) {
      members.add(Tasks.start(this::consume));
    }
    cluster.await("the share group's assignment", () -> assignedMembers() == count);
  }

  private long assignedMembers() throws InterruptedException {
    try {
      return cluster
          .admin()
          .describeShareGroups(List.of(topic.name()))
          .all()
          .get()
          .values()
          .stream()
          .flatMap(group -> group.members().stream())
          .filter(member -> !member.assignment().topicPartitions().isEmpty())
          .count();
    } catch (ExecutionException e) {
      return 0; // the group does not exist yet
    }
  }

  private boolean consume() {
    try (var consumer =
        new KafkaShareConsumer<>(
            cluster.clients().with("group.id", topic.name()).config(),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.setAcknowledgementCommitCallback((offsets, failure) -> {
        if (failure == null) {
          offsets.values().forEach(some -> accepted.addAndGet(some.size()));
        }
      });
      consumer.subscribe(List.of(topic.name()));
      while (!closed) {
        var records = consumer.poll(POLL);
        long nowNs = System.nanoTime();
        for (var record : records) {
          if (record.key() != null) {
            latenciesMs.add((nowNs - ByteBuffer.wrap(record.key()).getLong()) / 1e6);
          }
        }
        delivered.addAndGet(records.count());
      }
    }
    return true;
  }

  long delivered() {
    return delivered.get();
  }

  /** The records whose acknowledgement the brokers have confirmed. */
  long accepted() {
    return accepted.get();
  }

  /** Writes on a fixed schedule, and returns each record's time from being due to its delivery. */
  List<Double> latenciesMs(int recordsPerSecond, double seconds) throws Exception {
    int count = (int) (recordsPerSecond * seconds);
    byte[] value = new byte[RECORD_BYTES];
    latenciesMs.clear();
    try (var producer = cluster.clients().with("linger.ms", 0).producer()) {
      producer.send(new ProducerRecord<>(topic.name(), value)).get(); // connects
      long startNs = System.nanoTime();
      for (int i = 0; i < count; i++) {
        long dueNs = startNs + i * 1_000_000_000L / recordsPerSecond;
        Tasks.parkUntil(dueNs);
        var _ =
            producer.send(
                new ProducerRecord<>(
                    topic.name(),
                    ByteBuffer.allocate(Long.BYTES).putLong(dueNs).array(),
                    value)); // a lost record ends in a timeout
      }
    }
    cluster.await("the deliveries", () -> latenciesMs.size() >= count);
    return List.copyOf(latenciesMs);
  }

  @Override
  public void close() throws ExecutionException {
    closed = true;
    try {
      for (Future<Boolean> member : members) {
        Boolean _ = member.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
