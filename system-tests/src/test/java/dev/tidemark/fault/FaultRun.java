package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.Token;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.process.LeakDetection;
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
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
 * One run: load on three nodes, seeded faults, and the final checks. Every acknowledged record is
 * on every replica exactly once, at its acknowledged offset and in its producer's order. The
 * replicas' files are equal. Every record that a consumer read is still at its offset. No
 * partition's end offset decreased. No two nodes responded as leader in the same epoch, and none to
 * a request that followed its successor's response. Every read was as fresh as its level requires.
 * Every token names its batch's leader epoch. Each {@link Feature} adds its own load and checks.
 */
final class FaultRun {
  private static final int NODES = 3;
  static final int PARTITIONS = 3;
  static final String TOPIC = "tides";
  static final boolean WITH_CUTS = LinkedNetwork.isPossible();

  /** Matches rejected clients, and exceptions that a node survives, such as a race would cause. */
  private static final Pattern FORBIDDEN_LOG_LINE =
      Pattern.compile("is Denied|SCRAM nonce|An internal error on| ERROR .*ClientErrorLogLimiter");

  private final long seed;
  private final Set<Feature> features;
  private final List<FeatureLoad> featureLoads = new ArrayList<>();
  private final Map<String, Integer> kinds = new TreeMap<>();
  private @Nullable Load load;
  private boolean hasStrictLease;

  FaultRun(long seed, Set<Feature> features) {
    this.seed = seed;
    this.features = features;
  }

  /** Also requires that no node sends a response after its successor has. */
  FaultRun withStrictLease(boolean value) {
    hasStrictLease = value;
    return this;
  }

  static String rackOf(int nodeId) {
    return "rack-" + nodeId;
  }

  static List<TopicPartition> partitionsOf(List<String> topics) {
    return topics.stream()
        .flatMap(
            topic -> IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(topic, i)))
        .toList();
  }

  /** The number of injections, by {@link Injection#kind}. */
  Map<String, Integer> kinds() {
    return kinds;
  }

  @Override
  public String toString() {
    return "seed %d %s %s: %s, %s, faults %s%s"
        .formatted(
            seed,
            features,
            commitRule(),
            load,
            featureLoads,
            kinds,
            WITH_CUTS ? "" : "; no cuts: this system has only one loopback");
  }

  /** Injects faults for this long, then checks. */
  void run(int seconds) throws Exception {
    boolean secured = features.contains(Feature.TLS);
    try (NodeCluster cluster = NodeCluster.startForFaults(secured, config())) {
      if (secured) {
        grantAccess(cluster);
      }
      run(cluster, started -> inject(cluster, started, seconds));
      LeakDetection.requireNoReport(cluster);
      checkLogsAndReads(cluster);
    }
  }

  /** For a run that has {@linkplain Load#startSessions started sessions}, once it has ended. */
  void checkLogsAndReads(NodeCluster cluster) throws Exception {
    assertThat(cluster.logs().lines())
        .as("%s", this)
        .filteredOn(line -> FORBIDDEN_LOG_LINE.matcher(line).find())
        .isEmpty();
    assertThat(ServedRead.countByLevel(load.served()))
        .as("%s", this)
        .containsOnlyKeys(ServedRead.Level.values());
  }

  /** The clients get only the permissions that their load needs. */
  private void grantAccess(NodeCluster cluster) throws Exception {
    List<AclBinding> acls = new ArrayList<>();
    for (String topic : topics()) {
      acls.add(allow(AclOperation.READ, ResourceType.TOPIC, topic));
      acls.add(allow(AclOperation.WRITE, ResourceType.TOPIC, topic));
    }
    acls.add(allow(AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC, CompactionLoad.TOPIC));
    acls.add(
        allow(AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, TransactionLoad.TRANSACTIONAL_ID));
    cluster.admin().createAcls(acls).all().get();
    cluster.awaitMetadata();
  }

  private static AclBinding allow(AclOperation operation, ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry(
            "User:" + TestSecurity.USER, "*", operation, AclPermissionType.ALLOW));
  }

  /** Any three consecutive seeds cover 1, 2 and 4 data shards. */
  String config() {
    return """
    tidemark.http.listener=127.0.0.1:0
    tidemark.data.shards=%d
    %s
    broker.rack=rack-{id}
    replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
    log.cleaner.backoff.ms=500
    transaction.state.log.num.partitions=3
    %s
    """
        .formatted(
            1 << Math.floorMod(seed, 3),
            hasStrictLease ? "tidemark.leader.lease=strict" : "",
            features.contains(Feature.LOG_DIR_MOVES) ? LogDirMoves.BROKER_CONFIG : "");
  }

  /** Disrupts a cluster under load. */
  @FunctionalInterface
  interface Disruption {
    void run(Load load) throws Exception;
  }

  /** Disrupts a cluster of three nodes, then stops and checks it. */
  void run(NodeCluster cluster, Disruption disruption) throws Exception {
    cluster.admin().createTopics(topics().stream().map(this::newTopic).toList()).all().get();
    awaitInSync(cluster);
    try {
      runOn(cluster, disruption);
    } catch (Throwable e) {
      throw new AssertionError(e + "\n" + this + "\n" + cluster.logs(), e);
    }
  }

  private List<String> topics() {
    List<String> topics = new ArrayList<>(List.of(TOPIC));
    if (features.contains(Feature.COMPACTION)) {
      topics.add(CompactionLoad.TOPIC);
    }
    if (features.contains(Feature.TRANSACTIONS)) {
      topics.add(TransactionLoad.TOPIC);
    }
    return topics;
  }

  /** The main topic is never compacted, so that its replicas can be compared byte for byte. */
  private NewTopic newTopic(String name) {
    Map<String, String> configs = new HashMap<>(commitRule());
    if (features.contains(Feature.COMPACTION) && !name.equals(TOPIC)) {
      configs.putAll(CompactionLoad.TOPIC_CONFIGS);
    }
    return new NewTopic(name, PARTITIONS, (short) NODES).configs(configs);
  }

  /** Even seeds run on majority topics. */
  private Map<String, String> commitRule() {
    return seed % 2 == 0 ? Map.of(CommitConfig.SLACK, "1") : Map.of();
  }

  private void awaitInSync(NodeCluster cluster) throws Exception {
    for (String topic : topics()) {
      cluster.awaitInSync(topic);
    }
  }

  private void runOn(NodeCluster cluster, Disruption disruption) throws Exception {
    try {
      startFeatureLoads(cluster);
      load = new Load(cluster, TOPIC, PARTITIONS, seed, hasStrictLease);
      disruption.run(load);
      assignToAll(cluster);
      awaitInSync(cluster);
      load.stopWriting();
      for (FeatureLoad featureLoad : featureLoads) {
        featureLoad.finish();
      }
      load.readToTheEnd();
    } finally {
      if (load != null) {
        load.end();
      }
      for (FeatureLoad featureLoad : featureLoads) {
        featureLoad.abandon();
      }
    }
    awaitInSync(cluster);
    cluster.stopAll();
    check(cluster, load);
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
      injection.run(cluster, topics(), random);
      load.restartExitedClients();
      if (System.nanoTime() < endNs) {
        Fault.pause(random, 3000);
      }
    }
    cluster.awaitBrokers();
    LeakDetection.collectGarbage(cluster);
  }

  private void startFeatureLoads(NodeCluster cluster) throws Exception {
    if (features.contains(Feature.TRANSACTIONS)) {
      featureLoads.add(new TransactionLoad(cluster, seed));
    }
    if (features.contains(Feature.COMPACTION)) {
      featureLoads.add(
          new CompactionLoad(cluster, rackOf(1 + new Random(seed).nextInt(NODES)), seed));
    }
    if (features.contains(Feature.LOG_DIR_MOVES)) {
      featureLoads.add(new LogDirMoves(cluster, topics(), seed));
    }
  }

  /** Reassignments may have left two replicas only. */
  private void assignToAll(NodeCluster cluster) throws Exception {
    cluster.awaitBrokers();
    Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
    for (TopicPartition partition : partitionsOf(topics())) {
      moves.put(partition, Optional.of(new NewPartitionReassignment(List.of(1, 2, 3))));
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
      checkTokens(partition, first, load);
    }
    for (FeatureLoad featureLoad : featureLoads) {
      featureLoad.check();
    }
  }

  private static void checkTokens(int partition, ReplicaFiles replica, Load load) {
    NavigableMap<Long, Integer> epochsByLastOffset = new TreeMap<>();
    replica
        .batches()
        .forEach(batch -> epochsByLastOffset.put(batch.lastOffset(), batch.partitionLeaderEpoch()));
    for (Token token : load.tokens()) {
      // The replica's bytes omit the trailing epoch markers.
      var batch = epochsByLastOffset.ceilingEntry(token.offset());
      if (token.partition() == partition && !token.isStart() && batch != null) {
        assertThat(token.leaderEpoch())
            .as("the epoch in a token of partition %d, offset %d", partition, token.offset())
            .isEqualTo(batch.getValue());
      }
    }
  }

  private void checkRecords(int partition, List<StoredRecord> records, Load load) {
    PartitionHistory history = new PartitionHistory(partition);
    for (Writer.Acknowledged one : load.acknowledged()) {
      if (one.partition() == partition) {
        one.addTo(history);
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
    history.allowReordering(HttpSession.WRITER);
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
