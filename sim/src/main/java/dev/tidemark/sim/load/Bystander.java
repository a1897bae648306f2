package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.TransactionRequests;
import dev.tidemark.sim.TransactionRequests.Call;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.ReplicaHealth;
import dev.tidemark.sim.check.Violations;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * A client of one partition, each of whose requests must succeed within a second, retries included,
 * while the partition's {@linkplain ReplicaHealth own replicas} stay healthy. After they were hit,
 * it judges again from its first committed write, since recovery may take longer.
 */
public final class Bystander {
  /** Has one partition, and no other writer. */
  public static final String TOPIC = "shore";

  private static final String GROUP = "onlookers";
  private static final int LIMIT_MS = 1_000;
  private static final int TICK_MS = 100;
  private static final int LIST_OFFSETS_VERSION = 7;

  /** Counts the requests that were judged. */
  public interface Listener {
    void onJudged(boolean withoutLease);
  }

  private final ClusterClient client;
  private final Violations violations;
  private final ReplicaHealth health;
  private final Listener listener;

  /** Sent in turn. The first needs a commit. */
  private final List<ApiKeys> steps;

  private ReplicaHealth.@Nullable Condition condition;
  private int conditions;
  private int writes;
  private int successes; // in this condition
  private long deadlineMs = Long.MAX_VALUE;
  private long offset;
  private @Nullable ApiMessage rejection;
  private boolean inFlight;
  private boolean stopped;

  private Bystander(
      SimulatedCluster cluster,
      String topic,
      List<ApiKeys> steps,
      ReplicaHealth health,
      Listener listener) {
    this.client = new ClusterClient(cluster, "bystander-" + topic, topic);
    this.violations = cluster.violations;
    this.steps = steps;
    this.health = health;
    this.listener = listener;
    client.execute(this::tick);
  }

  /** Starts one on {@link #TOPIC} and one on a group. The offsets topic must have one partition. */
  public static List<Bystander> start(
      SimulatedCluster cluster, ReplicaHealth health, Listener listener) {
    return List.of(
        new Bystander(
            cluster,
            TOPIC,
            List.of(ApiKeys.PRODUCE, ApiKeys.LIST_OFFSETS, ApiKeys.FETCH),
            health,
            listener),
        new Bystander(
            cluster,
            Topic.GROUP_METADATA_TOPIC_NAME,
            List.of(ApiKeys.OFFSET_COMMIT, ApiKeys.OFFSET_FETCH),
            health,
            listener));
  }

  public String topic() {
    return client.topic();
  }

  /** The number of committed writes, judged or not. */
  public int writes() {
    return writes;
  }

  public void stop() {
    stopped = true;
  }

  private void tick() {
    if (stopped) {
      return;
    }
    client.after(TICK_MS, this::tick);
    ReplicaHealth.Condition now = health.of(client.topic());
    if (!Objects.equals(now, condition)) {
      startOver(now);
    } else if (now != null && violations.nowMs() >= deadlineMs) {
      violations.add(
          Invariant.BYSTANDER_SERVED,
          "%s-0 has healthy replicas, but node %d (%s its lease) has served no %s for %d ms; %s; last response: %s"
              .formatted(
                  client.topic(),
                  now.leader(),
                  health.holdsLease(now.leader()) ? "with" : "without",
                  step().name,
                  LIMIT_MS,
                  now.describeLeader(),
                  rejection));
      startOver(now);
    }
    int leader = health.leaderOf(client.topic());
    if (leader >= 0 && !inFlight) {
      send(leader);
    }
  }

  private void startOver(ReplicaHealth.@Nullable Condition now) {
    condition = now;
    conditions++;
    successes = 0;
    deadlineMs = Long.MAX_VALUE;
  }

  private ApiKeys step() {
    return steps.get(successes % steps.size());
  }

  private void send(int leader) {
    if (successes > 0) {
      deadlineMs = Math.min(deadlineMs, violations.nowMs() + LIMIT_MS);
    }
    int sentIn = conditions;
    inFlight = true;
    Call call = request();
    client.call(
        leader,
        call.api(),
        call.version(),
        call.data(),
        response -> {
          inFlight = false;
          if (ResponseErrors.any(response)) {
            rejection = response;
            return;
          }
          writes += call.api() == steps.get(0) ? 1 : 0;
          if (condition != null && sentIn == conditions) {
            if (successes++ > 0) {
              listener.onJudged(!client.wasSentUnderLease());
            }
            offset = Math.max(offset, Requests.producedAt(response));
            deadlineMs = Long.MAX_VALUE;
            rejection = null;
          }
        });
  }

  private Call request() {
    return switch (step()) {
      case PRODUCE ->
          new Call(Requests.PRODUCE_VERSION, Requests.produce(client, 0, Requests.ACKS_ALL, "k"));
      case LIST_OFFSETS -> new Call(LIST_OFFSETS_VERSION, latestOffset());
      case FETCH -> new Call(PartitionFetch.VERSION, PartitionFetch.request(TOPIC, 0, offset));
      case OFFSET_COMMIT -> new Call(Requests.COMMIT_VERSION, Requests.commit(GROUP, TOPIC, 0, 0));
      default -> new TransactionRequests(GROUP, TOPIC, false).fetchStableOffset(GROUP, 0);
    };
  }

  private static ListOffsetsRequestData latestOffset() {
    var latest = new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
    return new ListOffsetsRequestData()
        .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
        .setTopics(List.of(new ListOffsetsTopic().setName(TOPIC).setPartitions(List.of(latest))));
  }
}
