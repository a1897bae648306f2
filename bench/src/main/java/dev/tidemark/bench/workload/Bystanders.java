package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Call;
import dev.tidemark.bench.load.Endpoint;
import dev.tidemark.bench.load.Probe;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Clients of healthy leaders, which should not notice what happens to the controllers. */
final class Bystanders implements AutoCloseable {
  static final String METHOD =
      """
      Each broker that stays up leads a partition with two writers, for `acks=all` and `acks=1`.
      Each sends a request 20 ms after the last response, and every error counts as a failure. A
      pause is the time between two successes of one client.
      """;

  private final Trial trial;
  private final Cluster cluster;

  private final Topic topic;
  private final Map<String, List<Probe>> probes = new LinkedHashMap<>();
  private final Set<TopicPartition> leftOut = new HashSet<>();
  private volatile int via;

  /** Starts writing to {@code leaders} brokers, from {@code firstLeader} on. */
  Bystanders(Trial trial, Cluster cluster, int firstLeader, int leaders) throws Exception {
    this.trial = trial;
    this.cluster = cluster;
    this.via = firstLeader;
    this.topic = cluster.topics().create(leaders, firstLeader, Map.of());
    cluster.topics().awaitIsr(topic.partitions(), via, cluster.size());
    for (int i = 0; i < leaders; i++) {
      TopicPartition partition = new TopicPartition(topic.name(), i);
      add("writes", Call.write(partition, -1), leaderOf(partition));
      add("writes", Call.write(partition, 1), leaderOf(partition));
    }
  }

  /** Adds clients that fetch, ask for the latest offset and commit offsets. */
  void addConsumers() throws Exception {
    TopicPartition partition = new TopicPartition(topic.name(), 0);
    String group = topic.name();
    var offsets = Map.of(partition, new OffsetAndMetadata(0));
    cluster.admin().alterConsumerGroupOffsets(group, offsets).all().get(); // loads the coordinator
    add("reads", Call.fetch(partition), leaderOf(partition));
    add("reads", Call.latestOffset(partition), leaderOf(partition));
    add("commits", Call.commit(group, partition), () -> cluster.coordinator(group, via));
  }

  /**
   * Forgets the writers of a broker that is about to stop. Needs a leader on each broker, from
   * broker 1 on.
   */
  void leaveOut(int broker) {
    via = cluster.next(broker);
    leftOut.add(new TopicPartition(topic.name(), broker - 1));
    List<Probe> writers =
        Objects.requireNonNull(probes.get("writes")).subList(2 * (broker - 1), 2 * broker);
    writers.forEach(Probe::close);
    writers.clear();
  }

  private Callable<Endpoint> leaderOf(TopicPartition partition) {
    return () -> cluster.topics().leader(partition, via);
  }

  private void add(String kind, Call call, Callable<Endpoint> locator) {
    probes.computeIfAbsent(kind, key -> new ArrayList<>()).add(new Probe(call, locator));
  }

  /** Runs {@code event}, and records what the clients saw meanwhile. */
  void watch(String title, Callable<?> event) throws Exception {
    Map<TopicPartition, Integer> epochs = cluster.topics().leaderEpochs(topic, via);
    probes.values().forEach(all -> all.forEach(Probe::reset));
    event.call();
    probes.forEach((kind, all) -> {
      Probe.Outcome seen = Probe.Outcome.of(all);
      trial.record(title + ", failed " + kind, seen.failed());
      trial.record(title + ", longest pause of " + kind + ", ms", seen.longestPauseMs());
      if (seen.failed() > 0) {
        trial.note(title + ": " + kind + " failed with " + seen.failures() + ".");
      }
    });
    epochs.keySet().removeAll(leftOut);
    epochs.entrySet().removeAll(cluster.topics().leaderEpochs(topic, via).entrySet());
    trial.record(title + ", partitions with an election", epochs.size());
  }

  Topic topic() {
    return topic;
  }

  @Override
  public void close() {
    probes.values().forEach(all -> all.forEach(Probe::close));
  }
}
