package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.jspecify.annotations.Nullable;

/**
 * Kafka clients for one partition in memory, whose state a test can change between any requests.
 * Every topic name stands for that partition.
 */
final class FakeCluster implements ClientFactory {
  static final TopicPartition PARTITION = new TopicPartition("tides", 0);

  /** {@code PRODUCE_RESPONSE} comes between the append and its acknowledgement. */
  enum Step {
    METADATA,
    LIST_OFFSETS,
    FETCH,
    PRODUCE,
    PRODUCE_RESPONSE
  }

  private record Event(Predicate<Step> isDue, Runnable action) {}

  private final List<Step> steps = new ArrayList<>();
  private final List<Event> events = new ArrayList<>();
  private final List<FakeConsumer> consumers = new ArrayList<>();
  private final List<FakeProducer> producers = new ArrayList<>();
  private FakePartition leader = new FakePartition(new Uuid(1, 1));
  private @Nullable FakePartition heldFollower;
  private @Nullable FakePartition deposedLeader;
  private @Nullable FakePartition producersLeader;

  /** Takes pairs of config key and value. */
  TidemarkClient connect(Object... configs) {
    Map<String, Object> all = new HashMap<>();
    for (int i = 0; i < configs.length; i += 2) {
      all.put((String) configs[i], configs[i + 1]);
    }
    return new TidemarkClient(new ClientConfig(all), this);
  }

  static ProducerRecord<byte[], byte[]> record(String value) {
    return new ProducerRecord<>(PARTITION.topic(), value.getBytes(UTF_8));
  }

  static List<String> values(ReadResult result) {
    return result.records().stream().map(record -> new String(record.value(), UTF_8)).toList();
  }

  /** While a write is unresolved, use it only in {@link #before} or {@link #change}. */
  synchronized FakePartition leader() {
    return leader;
  }

  synchronized void change(Runnable action) {
    action.run();
  }

  synchronized void recreateTopic() {
    leader = new FakePartition(new Uuid(1, leader.topicId().getLeastSignificantBits() + 1));
  }

  /** Freezes the replica in the client's rack at the leader's current state. */
  synchronized void holdFollower() {
    heldFollower = leader.copy();
  }

  /** The next ListOffsets gets its response from this replica. */
  synchronized void listOffsetsOnceAt(FakePartition replica) {
    deposedLeader = replica;
  }

  /** Produce requests go to this replica, as they can to a leader that needs no lease. */
  synchronized void produceAt(@Nullable FakePartition replica) {
    producersLeader = replica;
  }

  /** Runs {@code action} before the next step of this kind. */
  synchronized void before(Step step, Runnable action) {
    events.add(new Event(step::equals, action));
  }

  /** Runs {@code action} after this many more steps. */
  synchronized void afterSteps(int count, Runnable action) {
    int due = steps.size() + count;
    events.add(new Event(step -> steps.size() == due, action));
  }

  /** Returns the steps since the last call. */
  synchronized List<Step> takeSteps() {
    List<Step> taken = List.copyOf(steps);
    steps.clear();
    return taken;
  }

  synchronized List<FakeConsumer> consumers() {
    return List.copyOf(consumers);
  }

  synchronized List<MockProducer<byte[], byte[]>> producers() {
    return List.copyOf(producers);
  }

  private void take(Step step) {
    for (Event event : List.copyOf(events)) {
      if (event.isDue().test(step)) {
        events.remove(event);
        event.action().run();
      }
    }
    steps.add(step);
  }

  /** As Kafka's clients do at the end of {@code close}. */
  static void throwIfInterrupted() {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptException("Interrupted while closing");
    }
  }

  @Override
  public Admin admin(Map<String, Object> configs) {
    return (Admin)
        Proxy.newProxyInstance(
            Admin.class.getClassLoader(),
            new Class<?>[] {Admin.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "describeTopics" -> describe(arguments[0]);
                  case "listOffsets" -> listOffsets((Map<?, ?>) arguments[0]);
                  case "describeConfigs" -> noConfigs((List<?>) arguments[0]);
                  case "close" -> null;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private static DescribeConfigsResult noConfigs(List<?> resources) {
    return new DescribeConfigsResult(
        Map.of(
            (ConfigResource) resources.get(0),
            KafkaFuture.completedFuture(new Config(List.of())))) {};
  }

  private synchronized DescribeTopicsResult describe(Object topics) {
    take(Step.METADATA);
    var partitions = List.of(new TopicPartitionInfo(0, Node.noNode(), List.of(), List.of()));
    var topic =
        new TopicDescription(PARTITION.topic(), false, partitions, Set.of(), leader.topicId());
    if (!(topics instanceof TopicCollection.TopicIdCollection byId)) {
      String name = (String) ((List<?>) topics).get(0);
      return new DescribeTopicsResult(null, Map.of(name, KafkaFuture.completedFuture(topic))) {};
    }
    Uuid id = byId.topicIds().iterator().next();
    KafkaFutureImpl<TopicDescription> response = new KafkaFutureImpl<>();
    if (id.equals(topic.topicId())) {
      response.complete(topic);
    } else {
      response.completeExceptionally(new UnknownTopicIdException(id.toString()));
    }
    return new DescribeTopicsResult(Map.of(id, response), null) {};
  }

  private synchronized ListOffsetsResult listOffsets(Map<?, ?> request) {
    TopicPartition partition = (TopicPartition) request.keySet().iterator().next();
    take(Step.LIST_OFFSETS);
    FakePartition replica = deposedLeader == null ? leader : deposedLeader;
    deposedLeader = null;
    long offset =
        request.get(partition) instanceof OffsetSpec.LatestSpec
            ? replica.highWatermark()
            : replica.startOffset();
    var info = new ListOffsetsResultInfo(offset, -1, Optional.of(replica.epoch()));
    return new ListOffsetsResult(Map.of(partition, KafkaFuture.completedFuture(info)));
  }

  @Override
  public synchronized Consumer<byte[], byte[]> consumer(Map<String, Object> configs) {
    boolean nearest = configs.containsKey("client.rack");
    int maxBatches = configs.containsKey("max.partition.fetch.bytes") ? 1 : Integer.MAX_VALUE;
    FakeConsumer consumer = new FakeConsumer(() -> fetch(nearest), maxBatches);
    consumers.add(consumer);
    return consumer;
  }

  private synchronized FakePartition fetch(boolean nearest) {
    take(Step.FETCH);
    return nearest && heldFollower != null ? heldFollower : leader.copy();
  }

  @Override
  public synchronized Producer<byte[], byte[]> producer(Map<String, Object> configs) {
    FakeProducer producer = new FakeProducer(configs.get("acks").equals("all"));
    producers.add(producer);
    return producer;
  }

  private synchronized long produce(ProducerRecord<byte[], byte[]> record, boolean commit) {
    take(Step.PRODUCE);
    FakePartition replica = producersLeader == null ? leader : producersLeader;
    Token token = replica.append(new String(record.value(), UTF_8), record.headers());
    if (commit) {
      replica.commit();
    }
    take(Step.PRODUCE_RESPONSE);
    return token.offset();
  }

  private final class FakeProducer extends MockProducer<byte[], byte[]> {
    private final boolean acksAll;

    FakeProducer(boolean acksAll) {
      this.acksAll = acksAll;
    }

    @Override
    public synchronized Future<RecordMetadata> send(
        ProducerRecord<byte[], byte[]> record, Callback callback) {
      var metadata = new RecordMetadata(PARTITION, produce(record, acksAll), 0, -1, 0, 0);
      callback.onCompletion(metadata, null);
      return CompletableFuture.completedFuture(metadata);
    }

    @Override
    public void close(Duration timeout) {
      super.close(timeout);
      throwIfInterrupted();
    }
  }
}
