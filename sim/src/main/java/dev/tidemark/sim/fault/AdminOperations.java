package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.TransactionHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Sends admin requests to a random broker, without waiting for the responses. */
final class AdminOperations {
  private static final int WAIT_MS = 5_000;
  private static final int MAX_TOPICS = 3;
  private static final int MAX_PARTITIONS = 4;
  private static final int MAX_BURST = 100;
  private static final int BURST_GROUPS = 10;
  private static final short REPLICAS = 3;
  private static final int MIN_REPLICAS = 2;

  /**
   * How often min ISR is set to 3. This is kept low, because nothing is then acknowledged while one
   * of three replicas is down.
   */
  private static final int PERCENT_ALL = 25;

  private final FaultContext context;
  private int oldestTopic;
  private int topics;

  AdminOperations(FaultContext context) {
    this.context = context;
  }

  private void send(ApiKeys api, int version, ApiMessage request) {
    SimulatedCluster cluster = context.cluster;
    List<ClusterNode> nodes = cluster.brokers();
    int brokerId = nodes.get(context.randomness.nextInt(nodes.size())).id();
    var _ = cluster.send(brokerId, ClusterNode.PORT, api, version, request);
  }

  void unregister(ClusterNode broker) {
    send(ApiKeys.UNREGISTER_BROKER, 0, new UnregisterBrokerRequestData().setBrokerId(broker.id()));
  }

  void elect() {
    send(
        ApiKeys.ELECT_LEADERS,
        2,
        new ElectLeadersRequestData()
            .setElectionType((byte) 0)
            .setTopicPartitions(null)
            .setTimeoutMs(WAIT_MS));
  }

  /** Reassigns a random partition to two or three brokers, in random order. */
  void reassign(boolean hasTransactions) {
    if (!hasTransactions || context.randomness.chance(50)) {
      reassign(context.topic, context.partitions);
    } else if (context.randomness.chance(50)) {
      reassign(TransactionHistory.TOPIC, TransactionHistory.PARTITIONS);
    } else {
      reassign(Topic.TRANSACTION_STATE_TOPIC_NAME, 1);
    }
  }

  /** Reassigns a partition of the main topic. */
  void reassign(int partition) {
    reassign(context.topic, partition, drawReplicas());
  }

  void cancel(int partition) {
    reassign(context.topic, partition, null);
  }

  /** Draws the main topic or, if the run has it, the transactional one. */
  String drawTopic(boolean hasTransactions) {
    return hasTransactions && context.randomness.chance(50)
        ? TransactionHistory.TOPIC
        : context.topic;
  }

  void reassignAndCancel(String topic, int durationMs, Runnable onDone) {
    int partition =
        context.randomness.nextInt(
            topic.equals(context.topic) ? context.partitions : TransactionHistory.PARTITIONS);
    reassign(topic, partition, drawReplicas());
    context.after(
        context.randomness.nextInt(1 + durationMs / 10),
        "cancel",
        () -> {
          reassign(topic, partition, null);
          onDone.run();
        });
  }

  /**
   * Moves a random replica to a random log directory, on the first of {@code nodes} that has
   * several. The replica may belong to an internal topic.
   */
  void moveLogDir(List<ClusterNode> nodes) {
    ClusterNode node =
        nodes.stream().filter(one -> one.logDirectories().size() > 1).findFirst().orElseThrow();
    List<LogId> hosted = new ArrayList<>();
    NodeInsight insight = node.insight();
    if (insight != null) {
      insight.forEachReplica(replica -> hosted.add(replica.log().id()));
    }
    if (hosted.isEmpty()) {
      return;
    }
    LogId id = hosted.get(context.randomness.nextInt(hosted.size()));
    List<Directory> targets = node.logDirectories();
    String target = targets.get(context.randomness.nextInt(targets.size())).path();
    var request = AdminRequests.moveReplica(id.topic(), id.partition(), target);
    var _ =
        context.cluster.send(
            node.id(), ClusterNode.PORT, ApiKeys.ALTER_REPLICA_LOG_DIRS, 2, request);
  }

  private void reassign(String topic, int partitions) {
    List<Integer> replicas = drawReplicas();
    reassign(topic, context.randomness.nextInt(partitions), replicas);
  }

  private List<Integer> drawReplicas() {
    List<Integer> replicas =
        new ArrayList<>(
            context.shuffled().stream()
                .filter(ClusterNode::isBroker)
                .map(ClusterNode::id)
                .toList());
    while (replicas.size() > REPLICAS
        || (replicas.size() > MIN_REPLICAS && context.randomness.chance(40))) {
      replicas.removeFirst();
    }
    return replicas;
  }

  /** Null replicas cancel the reassignment. */
  private void reassign(String topic, int index, @Nullable List<Integer> replicas) {
    var request = AdminRequests.reassign(topic, index, replicas).setTimeoutMs(WAIT_MS);
    send(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, request);
  }

  /**
   * Sets min ISR to 2 or 3. With 1, the leader could be the only replica with an acknowledged
   * record, and lose it with its unsynced writes.
   */
  void alterMinIsr(String topic) {
    alter(topic, "min.insync.replicas", context.randomness.chance(PERCENT_ALL) ? "3" : "2");
  }

  void switchCommitRule(String topic) {
    alter(topic, CommitConfig.SLACK, context.randomness.chance(50) ? "1" : "0");
  }

  private void alter(String topic, String key, String value) {
    var request = AdminRequests.alterConfig(ConfigResource.Type.TOPIC, topic, key, value);
    send(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request);
  }

  /** The requests name few groups and topics, so that those in one commit depend on each other. */
  void burst() {
    for (int left = context.randomness.nextInt(MAX_BURST); left >= 0; left--) {
      if (context.randomness.chance(10)) {
        changeTopics();
      } else {
        send(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            1,
            AdminRequests.alterConfig(
                ConfigResource.Type.GROUP,
                "burst-" + context.randomness.nextInt(BURST_GROUPS),
                "share.auto.offset.reset",
                context.pick(List.of("earliest", "latest"))));
      }
    }
  }

  void changeTopics() {
    if (topics - oldestTopic >= MAX_TOPICS) {
      var request = AdminRequests.deleteTopics(List.of(name(oldestTopic++)), 5);
      send(ApiKeys.DELETE_TOPICS, 5, request.setTimeoutMs(WAIT_MS));
    } else if (topics > oldestTopic && context.randomness.chance(30)) {
      int total = 2 + context.randomness.nextInt(MAX_PARTITIONS - 1);
      var request = AdminRequests.createPartitions(name(topics - 1), total);
      send(ApiKeys.CREATE_PARTITIONS, 3, request.setTimeoutMs(WAIT_MS));
    } else {
      int partitions = 1 + context.randomness.nextInt(2);
      var request = AdminRequests.createTopic(name(topics++), partitions, REPLICAS, Map.of());
      send(ApiKeys.CREATE_TOPICS, 7, request.setTimeoutMs(WAIT_MS));
    }
  }

  /**
   * The name of the n-th topic. Names repeat, so that a new topic gets the name of the one that was
   * just deleted.
   */
  private static String name(int number) {
    return "sand-" + number % MAX_TOPICS;
  }
}
