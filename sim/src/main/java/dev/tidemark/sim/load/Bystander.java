package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.TransactionRequests.Call;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.ReplicaHealth;
import dev.tidemark.sim.check.ReplicaHealth.Condition;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.load.BystanderScript.Result;
import dev.tidemark.sim.load.BystanderScript.Step;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * A client each of whose requests must succeed within a second, retries included, while its
 * partitions' {@linkplain ReplicaHealth own replicas} stay healthy. After they were hit, it judges
 * again once each partition has committed a write, since recovery may take longer.
 */
public final class Bystander {
  /** Has one partition, to which only bystanders write. */
  public static final String TOPIC = "shore";

  static final TopicPartition DATA = new TopicPartition(TOPIC, 0);
  static final TopicPartition OFFSETS = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, 0);

  private static final int LIMIT_MS = 1_000;
  private static final int TICK_MS = 100;

  /** What a bystander uses. */
  public enum Kind {
    PARTITION(0),
    GROUP(0),
    SHARE_GROUP(1),
    TRANSACTION(1);

    /** The pause after a success, which keeps the kinds with many writes from slowing a run. */
    private final int pauseTicks;

    Kind(int pauseTicks) {
      this.pauseTicks = pauseTicks;
    }

    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Counts the requests that were judged. */
  public interface Listener {
    /** {@code besideFault} means that another partition of a topic that it needs was unhealthy. */
    void onJudged(Kind kind, boolean withoutLease, boolean besideFault);
  }

  private final Kind kind;
  private final ClusterClient client;
  private final Violations violations;
  private final ReplicaHealth health;
  private final Listener listener;
  private final BystanderScript script;

  private List<Condition> condition = List.of(); // empty unless healthy
  private int conditions;
  private int writes;
  private int successes; // in this condition
  private int pauseTicks;
  private long deadlineMs = Long.MAX_VALUE;
  private String awaitedApi = "";
  private @Nullable ApiMessage rejection;
  private boolean inFlight;
  private boolean stopped;

  private Bystander(
      SimulatedCluster cluster,
      Kind kind,
      ReplicaHealth health,
      Listener listener,
      Function<ClusterClient, BystanderScript> script) {
    this.kind = kind;
    this.client = new ClusterClient(cluster, "bystander-" + kind.word(), TOPIC);
    this.violations = cluster.violations;
    this.health = health;
    this.listener = listener;
    this.script = script.apply(client);
    client.execute(this::tick);
  }

  /** Starts one on {@link #TOPIC} and one on a group. The offsets topic must have one partition. */
  public static List<Bystander> start(
      SimulatedCluster cluster, ReplicaHealth health, Listener listener) {
    return List.of(
        new Bystander(
            cluster,
            Kind.PARTITION,
            health,
            listener,
            client ->
                new PartitionScript(
                    client, DATA, ApiKeys.PRODUCE, ApiKeys.LIST_OFFSETS, ApiKeys.FETCH)),
        new Bystander(
            cluster,
            Kind.GROUP,
            health,
            listener,
            client ->
                new PartitionScript(client, OFFSETS, ApiKeys.OFFSET_COMMIT, ApiKeys.OFFSET_FETCH)));
  }

  /** Adds a share consumer to those of {@link #start}, whose records it also consumes. */
  public static Bystander startShareGroup(
      SimulatedCluster cluster, ReplicaHealth health, Listener listener) {
    return new Bystander(
        cluster, Kind.SHARE_GROUP, health, listener, client -> new ShareScript(client, health));
  }

  /** Starts a transactional producer, which waits for the transaction state topic to exist. */
  public static Bystander startTransactions(
      SimulatedCluster cluster, ReplicaHealth health, Listener listener, boolean version2) {
    return new Bystander(
        cluster,
        Kind.TRANSACTION,
        health,
        listener,
        client -> new TransactionScript(client, health, version2));
  }

  public String name() {
    return client.name();
  }

  /** The partitions without which it cannot advance. */
  public List<TopicPartition> partitions() {
    return script.partitions();
  }

  /** The number of committed writes, acknowledgements or transactions, judged or not. */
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
    List<Condition> now = health.of(partitions());
    if (!now.equals(condition)) {
      condition = now;
      startOver();
    } else if (violations.nowMs() >= deadlineMs) {
      violations.add(
          Invariant.BYSTANDER_SERVED,
          "%s has healthy replicas, but was served no %s for %d ms; %s; last response: %s"
              .formatted(
                  name(),
                  awaitedApi,
                  LIMIT_MS,
                  now.stream().map(this::describe).toList(),
                  rejection));
      startOver();
    }
    if (pauseTicks > 0) {
      pauseTicks--;
    } else if (!inFlight) {
      send(script.next(successes));
    }
  }

  private String describe(Condition one) {
    return "%s on node %d (%s its lease): %s"
        .formatted(
            one.partition(),
            one.leader(),
            health.holdsLease(one.leader()) ? "with" : "without",
            one.describeLeader());
  }

  private void startOver() {
    conditions++;
    successes = 0;
    deadlineMs = Long.MAX_VALUE;
  }

  private boolean isJudging() {
    return successes >= script.successesToRecover();
  }

  private void send(Step step) {
    int leader = health.leaderOf(step.partition());
    if (leader < 0) {
      return;
    }
    Call call = step.call();
    if (isJudging() && deadlineMs == Long.MAX_VALUE) {
      deadlineMs = violations.nowMs() + LIMIT_MS;
      awaitedApi = call.api().name;
    }
    int sentIn = conditions;
    inFlight = true;
    client.call(
        leader, call.api(), call.version(), call.data(), response -> onResponse(sentIn, response));
  }

  private void onResponse(int sentIn, @Nullable ApiMessage response) {
    inFlight = false;
    Result result = script.onResponse(response);
    if (result == Result.RETRY) {
      rejection = response;
      return;
    }
    pauseTicks = kind.pauseTicks;
    writes += result == Result.COMMITTED ? 1 : 0;
    if (result == Result.SETUP) {
      startOver();
    } else if (!condition.isEmpty() && sentIn == conditions) {
      if (isJudging()) {
        listener.onJudged(
            kind,
            !client.wasSentUnderLease(),
            partitions().stream().anyMatch(health::hasUnhealthySibling));
      }
      successes++;
      deadlineMs = Long.MAX_VALUE;
      rejection = null;
    }
  }
}
