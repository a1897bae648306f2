package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static dev.tidemark.sim.StoryChecks.requireEqual;
import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.load.Requests;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * One node grows to three or four under writes, and a node may lose power meanwhile. The topics
 * that took the default must reach three replicas under a throttle, and the others keep theirs.
 */
final class GrowingCluster {
  private static final int FULL = 3;
  private static final int MAX_BACKLOG = 60;
  private static final int RECORD_BYTES = 1_000;
  private static final int MIN_BYTES_PER_SECOND = 30_000;
  private static final int STEP_MS = 400;
  private static final int MAX_STEPS = 300;

  /** Longer than the healer takes to act on a new broker. */
  private static final int SETTLE_MS = 3_000;

  private static final String DEFAULT = "default";
  private static final String AUTOMATIC = "automatic";
  private static final String REASSIGNED = "reassigned";

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;

  /** The number of replicas with which each topic must end. */
  private final Map<String, Integer> expected = new TreeMap<>();

  private final Map<String, List<String>> acknowledged = new TreeMap<>();
  private final boolean heals;
  private boolean hasLostPower;
  private int written;

  GrowingCluster(long seed, @Nullable Consumer<String> lines) {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("growth");
    this.heals = randomness.chance(25);
  }

  /** Returns the nodes' failures, or throws at the first broken promise. */
  List<String> run() throws IOException {
    startFirstNode();
    createTopics();
    for (int left = randomness.nextInt(MAX_BACKLOG); left > 0; left--) {
      write(DEFAULT);
    }
    start(2);
    cluster.scheduler.runForMs(SETTLE_MS);
    requireEqual("the replicas on two brokers", partitions(DEFAULT).getFirst().replicas.length, 1);
    requireEqual("the reassignment", cluster.reassign(1, REASSIGNED, List.of(1, 2)), Errors.NONE);
    cluster.await("the reassignment", () -> isComplete(REASSIGNED));
    for (int id = FULL; id <= cluster.all().size(); id++) {
      start(id);
    }
    writeUntilGrown();
    cluster.await("the end of the throttle", () -> !MoveKeys.hasThrottle(image()));
    cluster.scheduler.runForMs(SETTLE_MS);
    for (String topic : expected.keySet()) {
      check(topic);
    }
    return cluster.failures();
  }

  private void startFirstNode() throws IOException {
    List<String> roles = new ArrayList<>(List.of("broker,controller"));
    roles.addAll(Collections.nCopies(FULL - 1 + randomness.nextInt(2), "broker"));
    Map<String, String> configs = new TreeMap<>(ClusterNode.SHIPPED_TIMEOUTS);
    configs.put(
        HealingConfig.THROTTLED_RATE,
        String.valueOf(MIN_BYTES_PER_SECOND * (1 + randomness.nextInt(4))));
    configs.put(HealingConfig.ENABLE, String.valueOf(heals));
    cluster.formatted(roles, configs);
    cluster.all().forEach(node -> node.drawShards(() -> 1 + randomness.nextInt(2)));
    start(1);
  }

  private void createTopics() {
    cluster.requireTopic(DEFAULT, 1 + randomness.nextInt(3), -1, Map.of());
    cluster.requireTopic(REASSIGNED, 1, -1, Map.of());
    cluster.requireTopic("explicit", 1, 1, Map.of());
    administer(
        ApiKeys.CREATE_TOPICS,
        7,
        AdminRequests.createTopic("assigned", List.of(List.of(1)), Map.of()));
    var _ = cluster.metadata(1, AUTOMATIC);
    cluster.await("the new topic", () -> image().topics().getTopic(AUTOMATIC) != null);
    expected.putAll(
        Map.of(DEFAULT, FULL, AUTOMATIC, FULL, REASSIGNED, 2, "explicit", 1, "assigned", 1));
    cluster.scheduler.runForMs(STEP_MS);
  }

  private void writeUntilGrown() {
    int additionStep = randomness.nextInt(8);
    int powerLossStep = randomness.chance(50) ? randomness.nextInt(8) : -1;
    int step = 0;
    while (step < 8 || !expected.keySet().stream().allMatch(this::isComplete)) {
      require("the topics to grow, but found " + image().topics(), step < MAX_STEPS);
      if (step == additionStep) {
        int total = partitions(DEFAULT).size() + 1;
        administer(ApiKeys.CREATE_PARTITIONS, 3, AdminRequests.createPartitions(DEFAULT, total));
      }
      if (step++ == powerLossStep) {
        ClusterNode node = cluster.node(1 + randomness.nextInt(cluster.all().size()));
        hasLostPower = true;
        node.powerLoss();
        cluster.scheduler.runForMs(randomness.nextInt(2 * SETTLE_MS));
        start(node.id());
      }
      expected.keySet().forEach(this::write);
      cluster.scheduler.runForMs(STEP_MS);
      require(
          "a throttle while replicas are added",
          partitions(DEFAULT).stream().allMatch(one -> one.addingReplicas.length == 0)
              || MoveKeys.hasThrottle(image())
              || heals);
    }
  }

  private void write(String topic) {
    int leader = partitions(topic).getFirst().leader;
    if (leader < 0) {
      require("a leader of " + topic, hasLostPower);
      return;
    }
    String value = written++ + "x".repeat(RECORD_BYTES);
    var record = new SimpleRecord(cluster.node(1).machine().clock().wallMs(), Utils.utf8(value));
    var request =
        Requests.produce(topic, 0, -1, MemoryRecords.withRecords(Compression.NONE, record))
            .setTimeoutMs(10_000);
    Errors error =
        cluster.tryCall(leader, ApiKeys.PRODUCE, 9, request) instanceof ProduceResponseData response
            ? Errors.forCode(
                response.responses().iterator().next().partitionResponses().getFirst().errorCode())
            : Errors.NETWORK_EXCEPTION;
    if (error == Errors.NONE) {
      acknowledged.computeIfAbsent(topic, key -> new ArrayList<>()).add(value);
    } else {
      // A move ends with a new leader epoch, after which clients send their batches again.
      require(
          "growth not to refuse a write to %s, but found %s".formatted(topic, error),
          hasLostPower || error == Errors.NOT_LEADER_OR_FOLLOWER);
    }
  }

  private void check(String topic) throws IOException {
    require("%s replicas of %s".formatted(expected.get(topic), topic), isComplete(topic));
    for (int id : partitions(topic).getFirst().replicas) {
      require(
          "all acknowledged writes to %s on node %d".formatted(topic, id),
          StoryChecks.valuesIn(cluster.node(id).directoryOf(topic + "-0"))
              .containsAll(acknowledged.getOrDefault(topic, List.of())));
    }
  }

  private boolean isComplete(String topic) {
    int replicas = requireNonNull(expected.get(topic));
    return partitions(topic).stream()
        .allMatch(one -> one.replicas.length == replicas && one.isr.length == replicas);
  }

  private void start(int id) {
    cluster.node(id).start();
    cluster.awaitReady();
  }

  private void administer(ApiKeys api, int version, ApiMessage request) {
    var sent = cluster.send(1, ClusterNode.PORT, api, version, request);
    cluster.await("the end of " + api, () -> !sent.isPending());
    requireEqual(api.name, AdminErrors.first(requireNonNull(sent.response())), Errors.NONE);
  }

  private List<PartitionRegistration> partitions(String topic) {
    return List.copyOf(new TreeMap<>(image().topics().getTopic(topic).partitions()).values());
  }

  private MetadataImage image() {
    return requireNonNull(cluster.node(1).insight()).committed();
  }
}
