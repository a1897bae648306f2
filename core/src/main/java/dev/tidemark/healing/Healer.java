package dev.tidemark.healing;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.plan.Plan;
import dev.tidemark.plan.TopicGrowth;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Heals the cluster while this broker is the serving one with the lowest id. Each round measures
 * the disks, plans in the background and starts ordinary reassignments, so a successor needs no
 * state. Without healing, it only raises topics to their {@link ReplicaTargets}, and repeats its
 * rounds only while one lacks replicas. Owned by data shard 0.
 */
public final class Healer implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(Healer.class);
  private static final long MAX_INTERVAL_MS = 30_000;

  /** The delay of the round that follows a change of brokers or configs. */
  private static final long PROMPT_MS = 1_000;

  private static final HealingStatus FIRST_STATUS =
      new HealingStatus(HealingStatus.WAITING, "the first check is due", List.of(), List.of());

  /** Calls the active controller, and replies on the data shard. */
  public interface Reassigner {
    void reassign(
        AlterPartitionReassignmentsRequestData request,
        Reply<AlterPartitionReassignmentsResponseData> reply);
  }

  private final InterBroker peers;
  private final Map<String, String> properties;
  private final BooleanSupplier hasController;
  private final BrokerHistory history;
  private final LogDirSurvey survey;
  private final HealingMoves moves;
  private final ReliefPause relief = new ReliefPause();
  private Timers.@Nullable Timer timer;
  private long dueMs;
  private boolean isInRound;
  private boolean isStopped;
  private boolean isBalancing;

  private HealingStatus status = FIRST_STATUS;

  /** {@code properties} is the content of server.properties. */
  public Healer(
      InterBroker peers,
      Map<String, String> properties,
      Reassigner controller,
      BooleanSupplier hasController) {
    this.peers = peers;
    this.properties = properties;
    this.hasController = hasController;
    this.history = new BrokerHistory(peers.shard().clock().monotonicMs());
    this.survey = new LogDirSurvey(peers);
    this.moves = new HealingMoves(controller, peers.shard().clock());
  }

  public void start() {

    peers.view().addListener(this);
    onChange();
  }

  public void stop() {
    isStopped = true;
    survey.close();
  }

  /** Null unless this broker does the healing, and that is enabled or a topic cannot grow. */
  public @Nullable HealingStatus status() {
    if (!isResponsible()) {
      return null;
    }
    if (config().isEnabled()) {
      return status;
    }
    return status.obstacles().isEmpty() || !ClusterFeatures.hasHealing(image())
        ? null
        : HealingStatus.off(status.obstacles());
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (delta.clusterDelta() != null
        || (delta.configsDelta() != null
            && delta.configsDelta().changes().keySet().stream()
                .anyMatch(one -> one.type() == ConfigResource.Type.BROKER))) {
      onChange();
    } else if (DefaultReplicaMarks.areChangedBy(delta) && !config().isEnabled()) {
      scheduleIn(PROMPT_MS);
    }
  }

  private void onChange() {
    history.update(image().cluster(), nowMs());
    scheduleIn(PROMPT_MS);
  }

  private void scheduleIn(long delayMs) {
    if (!isWanted() || (timer != null && dueMs <= nowMs() + delayMs)) {
      return;
    }
    if (timer != null) {
      timer.cancel();
    }
    dueMs = nowMs() + delayMs;
    timer = peers.shard().timers().schedule(delayMs, this::startRound);
  }

  private void startRound() {
    timer = null;
    Map<String, Integer> targets = ReplicaTargets.unmet(image(), properties);
    if (!config().isEnabled() && targets.isEmpty()) {
      status = FIRST_STATUS; // its obstacles no longer apply
      return;
    }
    scheduleIn(
        isInRound
            ? PROMPT_MS
            : Math.min(MAX_INTERVAL_MS, Math.max(PROMPT_MS, config().delayMs() / 10)));
    if (isInRound || !isWanted()) {
      return;
    }
    if (!hasController.getAsBoolean()) {
      history.onNoController(nowMs());
      report(HealingStatus.WAITING, "no controller is active", List.of());
    } else if (!ClusterFeatures.hasHealing(image())) {
      report(
          HealingStatus.BLOCKED,
          "the upgrade is not complete",
          List.of(
              "it needs level 4 of tidemark.version; upgrade all nodes, then run 'tidemark feature upgrade'"));
    } else if (config().isEnabled()
        || !TopicGrowth.due(ImageModel.of(image(), targets.keySet(), Map.of()), targets)
            .isEmpty()) {
      isInRound = true;
      MetadataImage planned = image();
      survey.start(logDirs -> plan(planned, targets, logDirs));
    } else {
      status = FIRST_STATUS;
    }
  }

  private void plan(
      MetadataImage planned,
      Map<String, Integer> targets,
      Map<Integer, DescribeLogDirsResponseData> logDirs) {
    HealingConfig config = HealingConfig.of(planned, properties);
    boolean wasBalancing = isBalancing;
    peers
        .shard()
        .background()
        .run(
            "healing",
            () ->
                HealingPlan.of(
                    ImageModel.of(planned, planned.topics().topicsByName().keySet(), logDirs),
                    config,
                    targets,
                    wasBalancing),
            Reply.of(
                plan -> {
                  isInRound = false;
                  if (isWanted() && config.equals(config()) && isCurrent(planned, plan)) {
                    act(plan, config);
                  }
                },
                cause -> {
                  isInRound = false;
                  LOG.error("Failed to plan the moves of healing", cause);
                  report(
                      HealingStatus.BLOCKED,
                      "planning failed",
                      List.of(cause + "; see the log of broker " + peers.nodeId()));
                }));
  }

  /** Whether the brokers, and the partitions that would move, are still as the plan found them. */
  private boolean isCurrent(MetadataImage planned, HealingPlan plan) {
    return planned.cluster().equals(image().cluster())
        && planned.cluster().brokers().keySet().stream()
            .allMatch(id ->
                CordonedBrokers.contains(planned, id) == CordonedBrokers.contains(image(), id))
        && plan.moves().stream()
            .map(Plan.Move::partition)
            .allMatch(id -> {
              TopicImage topic = planned.topics().getTopic(id.topic());
              PartitionRegistration before =
                  planned.topics().getPartition(topic.id(), id.partition());
              PartitionRegistration now = image().topics().getPartition(topic.id(), id.partition());
              return now != null
                  && Arrays.equals(now.replicas, before.replicas)
                  && Arrays.equals(now.removingReplicas, before.removingReplicas);
            });
  }

  private void act(HealingPlan plan, HealingConfig config) {
    String reasonToWait = reasonToWait(plan, config);
    if (reasonToWait != null) {
      report(HealingStatus.WAITING, reasonToWait, List.of());
      return;
    }
    isBalancing = plan.isBalancing();
    if (!plan.moves().isEmpty()) {
      isInRound = true;
      relief.onStarted(plan);
      moves.start(
          plan,
          config,
          error -> {
            isInRound = false;
            if (error == null) {
              report(
                  HealingStatus.MOVING,
                  plan.describe(plan.moves().get(0).reason()),
                  plan.obstacles());
            } else {
              report(HealingStatus.WAITING, "a move did not start: " + error, plan.obstacles());
            }
          });
    } else if (plan.running() > 0) {
      report(
          HealingStatus.MOVING,
          status.state().equals(HealingStatus.MOVING)
              ? status.reason()
              : "earlier moves are still running",
          plan.obstacles());
    } else if (plan.obstacles().isEmpty()) {
      report(HealingStatus.IDLE, "nothing needs to move", List.of());
    } else {
      report(HealingStatus.BLOCKED, "no move can help", plan.obstacles());
    }
  }

  private @Nullable String reasonToWait(HealingPlan plan, HealingConfig config) {
    // More replicas for a topic that lacks them are right whatever else happens.
    String reason =
        plan.isGrowth() ? null : history.reasonToWait(plan.down(), config.delayMs(), nowMs());
    if (reason == null && !plan.unmeasured().isEmpty()) {
      return "broker %s has not reported its free disk space".formatted(plan.unmeasured().get(0));
    }
    return relief.holds(plan, nowMs()) && reason == null
        ? "the replicas that have left a full disk are being deleted"
        : reason;
  }

  private void report(String state, String reason, List<String> obstacles) {
    if (config().isEnabled()
        && !(reason.equals(status.reason()) && obstacles.equals(status.obstacles()))) {
      LOG.info("Healing is {}: {}", state, reason);
      obstacles.forEach(one -> LOG.warn("Healing needs an operator: {}", one));
    } else if (!config().isEnabled()
        && ClusterFeatures.hasHealing(image())
        && !obstacles.equals(status.obstacles())) {
      obstacles.forEach(one -> LOG.warn("Topics cannot gain their default replicas: {}", one));
    }
    status = new HealingStatus(state, reason, obstacles, moves.actions());
  }

  private boolean isWanted() {
    return !isStopped && isResponsible();
  }

  private boolean isResponsible() {
    return image().cluster().brokers().values().stream()
            .filter(BrokerHistory::isUp)
            .mapToInt(BrokerRegistration::id)
            .min()
            .orElse(-1)
        == peers.nodeId();
  }

  private HealingConfig config() {
    return HealingConfig.of(image(), properties);
  }

  private MetadataImage image() {
    return peers.view().image();
  }

  private long nowMs() {
    return peers.shard().clock().monotonicMs();
  }
}
