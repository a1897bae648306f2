package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.process.LinkedNetwork;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.StoredRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * One run: load on three nodes, faults by a seed, and what must hold in the end. Every record that
 * was acknowledged is on every replica exactly once, at the offset that was told, in the order in
 * which its writer sent it; the replicas' files are equal; what a reader saw at an offset is there;
 * no end of a partition went back; no two nodes answered as leader in one epoch or at one time;
 * every read was as fresh as its level requires.
 */
final class FaultRun {
  private static final int NODES = 3;
  private static final int PARTITIONS = 3;
  private static final String HTTP = "tidemark.http.listener=127.0.0.1:0";
  static final String TOPIC = "tides";
  static final boolean WITH_CUTS = LinkedNetwork.isPossible();

  private final long seed;
  private final Map<String, Integer> kinds = new TreeMap<>();
  private @Nullable Load load;

  FaultRun(long seed) {
    this.seed = seed;
  }

  /** How often what was done to the cluster, by {@link Injection#kind}. */
  Map<String, Integer> kinds() {
    return kinds;
  }

  @Override
  public String toString() {
    return "seed %d %s: %s, faults %s%s"
        .formatted(
            seed,
            topicConfigs(),
            load,
            kinds,
            WITH_CUTS ? "" : "; no cuts: this system has only one loopback");
  }

  /** Injects faults for so long, then checks. */
  void run(int seconds) throws Exception {
    try (NodeCluster cluster =
        WITH_CUTS ? NodeCluster.startLinked(NODES, config()) : NodeCluster.start(NODES, config())) {
      injectAndCheck(cluster, seconds);
    }
  }

  /** The same with TLS everywhere, SCRAM logins, and clients that may only use the topic. */
  void runSecured(int seconds) throws Exception {
    try (NodeCluster cluster = NodeCluster.startSecured(config())) {
      ResourcePattern topic = new ResourcePattern(ResourceType.TOPIC, TOPIC, PatternType.LITERAL);
      String user = "User:" + TestSecurity.USER;
      cluster
          .admin()
          .createAcls(
              Stream.of(AclOperation.READ, AclOperation.WRITE)
                  .map(
                      operation ->
                          new AclBinding(
                              topic,
                              new AccessControlEntry(
                                  user, "*", operation, AclPermissionType.ALLOW)))
                  .toList())
          .all()
          .get();
      cluster.awaitMetadata();
      injectAndCheck(cluster, seconds);
      assertThat(cluster.logs()).as("%s", this).doesNotContain("is Denied", "SCRAM nonce");
    }
  }

  /** Any three consecutive seeds cover 1, 2 and 4 data shards. */
  private String config() {
    return HTTP + "\ntidemark.data.shards=" + (1 << Math.floorMod(seed, 3));
  }

  private void injectAndCheck(NodeCluster cluster, int seconds) throws Exception {
    run(cluster, started -> inject(cluster, started, seconds));
    assertThat(ServedRead.countByLevel(Objects.requireNonNull(load).served()))
        .as("%s", this)
        .containsOnlyKeys(ServedRead.Level.values());
  }

  /** What is done to a cluster under load. */
  @FunctionalInterface
  interface Disruption {
    void run(Load load) throws Exception;
  }

  /** Disrupts a cluster of three nodes, then stops and checks it. */
  void run(NodeCluster cluster, Disruption disruption) throws Exception {
    cluster
        .admin()
        .createTopics(
            List.of(new NewTopic(TOPIC, PARTITIONS, (short) NODES).configs(topicConfigs())))
        .all()
        .get();
    cluster.awaitInSync(TOPIC);
    try {
      runOn(cluster, disruption);
    } catch (Throwable e) {
      throw new AssertionError(this + "\n" + cluster.logs(), e);
    }
  }

  /** Even seeds run on a majority topic. */
  private Map<String, String> topicConfigs() {
    return seed % 2 == 0 ? Map.of(CommitConfig.SLACK, "1") : Map.of();
  }

  private void runOn(NodeCluster cluster, Disruption disruption) throws Exception {
    Load started = new Load(cluster, TOPIC, PARTITIONS, seed);
    load = started;
    try {
      disruption.run(started);
      assignToAll(cluster);
      cluster.awaitInSync(TOPIC);
      started.stopWriting();
      started.readToTheEnd();
    } finally {
      started.end();
    }
    cluster.awaitInSync(TOPIC);
    cluster.stopAll();
    check(cluster, started);
  }

  private void inject(NodeCluster cluster, Load load, int seconds) throws Exception {
    load.startSessions(cluster, TOPIC);
    Random random = new Random(seed);
    List<Injection> next = new ArrayList<>();
    long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (System.nanoTime() < endNs) {
      if (next.isEmpty()) {
        next.addAll(Injection.round(random, WITH_CUTS));
      }
      Injection injection = next.remove(0);
      kinds.merge(injection.kind(), 1, Integer::sum);
      injection.run(cluster, TOPIC, random);
      load.keepUp();
      Fault.pause(random, 3000);
    }
  }

  /** Reassignments may have left two replicas only. */
  private static void assignToAll(NodeCluster cluster) throws Exception {
    cluster.awaitBrokers();
    Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
    for (int i = 0; i < PARTITIONS; i++) {
      moves.put(
          new TopicPartition(TOPIC, i),
          Optional.of(new NewPartitionReassignment(List.of(1, 2, 3))));
    }
    cluster.admin().alterPartitionReassignments(moves).all().get();
  }

  private void check(NodeCluster cluster, Load load) throws Exception {
    assertThat(load.violations()).as("%s", this).isEmpty();
    assertThat(load.acknowledged()).as("%s", this).isNotEmpty();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      ReplicaFiles first = ReplicaFiles.read(cluster.nodes().get(0), TOPIC, partition);
      for (NodeUnderTest node : cluster.nodes().subList(1, NODES)) {
        ReplicaFiles replica = ReplicaFiles.read(node, TOPIC, partition);
        assertThat(replica.bytes().equals(first.bytes()))
            .as("%s: partition %d: node %d has what node 1 has", this, partition, replica.nodeId())
            .isTrue();
      }
      checkRecords(partition, first.records(), load);
    }
  }

  private void checkRecords(int partition, List<StoredRecord> records, Load load) {
    PartitionHistory history = new PartitionHistory(partition);
    for (Writer.Acknowledged one : load.acknowledged()) {
      if (one.partition() == partition) {
        history.acknowledged(one.offset(), one.key());
      }
    }
    Set<Long> markers =
        records.stream()
            .filter(StoredRecord::isMarker)
            .map(StoredRecord::offset)
            .collect(Collectors.toSet());
    for (Polled one : load.polled()) {
      if (one.partition() == partition) {
        long position = one.position();
        while (markers.contains(position)) {
          position++;
        }
        history.read(position, one.offset());
        history.seen(one.offset(), one.key());
      }
    }
    history.sentOnceBy(HttpSession.WRITER);
    for (ServedRead read : load.served()) {
      if (read.partition() == partition) {
        read.keys().forEach(history::seen);
      }
    }
    history.requireSeen(
        records.stream()
            .filter(one -> !one.isMarker() && one.offset() < history.acknowledgedEnd())
            .toList());
    assertThat(history.verify(records)).as("%s", this).isEmpty();
  }
}
