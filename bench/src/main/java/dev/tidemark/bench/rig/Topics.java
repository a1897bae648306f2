package dev.tidemark.bench.rig;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.Endpoint;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.load.Wire;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;

/**
 * Creates and inspects a cluster's topics. Metadata comes from the node that the caller names as
 * {@code via}, because the Admin client might pick a frozen node and wait for it.
 */
public record Topics(Cluster cluster) {
  /** All topic names start with this. */
  public static final String PREFIX = "bench-";

  private static final int METADATA_VERSION = 9;
  private static final int TOPICS_PER_REQUEST = 100;
  private static final AtomicInteger NUMBERS = new AtomicInteger();
  private static final Batch ONE_RECORD = Batch.of(1, 100, "none");

  /** Creates a topic whose leaders start at node 1, and writes a record to each partition. */
  public Topic create(int partitions) throws Exception {
    return create(partitions, 1, Map.of());
  }

  /** Creates a topic, and writes a record to each partition. */
  public Topic create(int partitions, int firstLeader, Map<String, String> config)
      throws Exception {
    Topic topic = createEmpty(partitions, firstLeader, config);
    writeToEach(topic.partitions(), firstLeader, 0);
    return topic;
  }

  /**
   * Creates a topic with a replica on every node. The leaders are assigned explicitly, so that each
   * round uses the same, already warm JVMs.
   */
  public Topic createEmpty(int partitions, int firstLeader, Map<String, String> config)
      throws Exception {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    List<Endpoint> leaders = new ArrayList<>();
    for (int i = 0, leader = firstLeader; i < partitions; i++, leader = cluster.next(leader)) {
      replicas.put(i, Stream.iterate(leader, cluster::next).limit(cluster.size()).toList());
      leaders.add(cluster.endpoint(leader));
    }
    String name = PREFIX + NUMBERS.incrementAndGet();
    cluster.admin().createTopics(List.of(new NewTopic(name, replicas).configs(config))).all().get();
    return new Topic(name, leaders);
  }

  /** Creates topics of one partition, and writes a record to each. */
  public Set<TopicPartition> createMany(int count) throws Exception {
    Set<TopicPartition> partitions = new HashSet<>();
    while (partitions.size() < count) {
      List<NewTopic> topics =
          Stream.generate(
                  () -> new NewTopic(PREFIX + NUMBERS.incrementAndGet(), 1, (short) cluster.size()))
              .limit(Math.min(TOPICS_PER_REQUEST, count - partitions.size()))
              .toList();
      cluster.admin().createTopics(topics).all().get();
      topics.forEach(topic -> partitions.add(new TopicPartition(topic.name(), 0)));
    }
    writeToEach(partitions, 1, 0);
    return partitions;
  }

  public void delete(Topic topic) throws Exception {
    try {
      cluster.admin().deleteTopics(List.of(topic.name())).all().get();
    } catch (ExecutionException e) {
      // The client retries after a controller election, although the first request may have
      // succeeded.
      if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
        throw e;
      }
    }
  }

  /**
   * Deletes a large topic and waits until its files are gone, since their removal would slow the
   * next round.
   */
  public void purge(Topic topic) throws Exception {
    delete(topic);
    for (int polls = 0; polls < 40 && !cluster.directories(topic).isEmpty(); polls++) {
      Thread.sleep(100);
    }
    Thread.sleep(300);
  }

  /** Returns the sum of the high watermarks. */
  public long records(Topic topic) throws Exception {
    return sumOfOffsets(topic, OffsetSpec.latest());
  }

  /** Returns the sum of the log start offsets. */
  public long deletedRecords(Topic topic) throws Exception {
    return sumOfOffsets(topic, OffsetSpec.earliest());
  }

  private long sumOfOffsets(Topic topic, OffsetSpec spec) throws Exception {
    Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
    topic.partitions().forEach(partition -> specs.put(partition, spec));
    return cluster.admin().listOffsets(specs).all().get().values().stream()
        .mapToLong(info -> info.offset())
        .sum();
  }

  /** Throws if the topic has fewer records than were acknowledged. */
  public void requireRecords(Topic topic, long acknowledged) throws Exception {
    long found = records(topic);
    if (found < acknowledged) {
      throw new IOException(
          "%s has %d records, but %d were acknowledged"
              .formatted(topic.name(), found, acknowledged));
    }
  }

  /** Waits until each partition acknowledges a record, at a leader other than {@code avoided}. */
  public void writeToEach(Set<TopicPartition> partitions, int via, int avoided) throws Exception {
    Set<TopicPartition> left = new HashSet<>(partitions);
    cluster.await(
        "a write to each of " + partitions.size() + " partitions",
        () -> {
          List<Callable<Set<TopicPartition>>> writes = new ArrayList<>();
          byLeader(left, via)
              .forEach((leader, led) -> {
                if (leader > 0 && leader != avoided) {
                  writes.add(() -> ONE_RECORD.writeTo(cluster.endpoint(leader), led));
                }
              });
          Tasks.all(0, writes).forEach(left::removeAll);
          return left.isEmpty();
        });
  }

  /** Groups partitions by the id of their leader, which is -1 if they have none. */
  public Map<Integer, Set<TopicPartition>> byLeader(Set<TopicPartition> partitions, int via)
      throws Exception {
    Map<Integer, Set<TopicPartition>> groups = new HashMap<>();
    states(partitions, via)
        .forEach((partition, state) ->
            groups.computeIfAbsent(state.leaderId(), id -> new HashSet<>()).add(partition));
    return groups;
  }

  /** Returns a partition's leader, and throws if it has none. */
  public Endpoint leader(TopicPartition partition, int via) throws Exception {
    MetadataResponsePartition state = states(Set.of(partition), via).get(partition);
    if (state == null || state.leaderId() < 0) {
      throw new IOException("no leader");
    }
    return cluster.endpoint(state.leaderId());
  }

  public Map<TopicPartition, Integer> leaderEpochs(Topic topic, int via) throws Exception {
    Map<TopicPartition, Integer> epochs = new HashMap<>();
    states(topic.partitions(), via).forEach((key, state) -> epochs.put(key, state.leaderEpoch()));
    return epochs;
  }

  /** Waits until the ISR of every partition has {@code size} members. */
  public void awaitIsr(Set<TopicPartition> partitions, int via, int size) throws Exception {
    cluster.await(
        size + " in-sync replicas of " + partitions.size() + " partitions",
        () ->
            states(partitions, via).values().stream()
                    .filter(state -> state.isrNodes().size() == size)
                    .count()
                == partitions.size());
  }

  private Map<TopicPartition, MetadataResponsePartition> states(
      Set<TopicPartition> partitions, int via) throws Exception {
    Set<String> names = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Map<TopicPartition, MetadataResponsePartition> states = new HashMap<>();
    for (var topic : metadata(via, names).topics()) {
      for (var state : topic.partitions()) {
        states.put(new TopicPartition(topic.name(), state.partitionIndex()), state);
      }
    }
    states.keySet().retainAll(partitions);
    return states;
  }

  MetadataResponseData metadata(int via, Set<String> names) throws Exception {
    var topics = names.stream().map(name -> new MetadataRequestTopic().setName(name)).toList();
    var request = new MetadataRequestData().setTopics(topics).setAllowAutoTopicCreation(false);
    return Wire.call(cluster.endpoint(via), request, METADATA_VERSION, MetadataResponseData.class);
  }
}
