package dev.tidemark.healing;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.plan.Plan;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the moves of healing, and remembers the latest. Owned by the data shard. */
final class HealingMoves {
  private static final Logger LOG = LoggerFactory.getLogger(HealingMoves.class);
  private static final int MAX_ACTIONS = 20;

  private final Healer.Reassigner controller;
  private final Clock clock;
  private final ArrayDeque<HealingStatus.Action> actions = new ArrayDeque<>();

  HealingMoves(Healer.Reassigner controller, Clock clock) {
    this.controller = controller;
    this.clock = clock;
  }

  List<HealingStatus.Action> actions() {
    return List.copyOf(actions);
  }

  /** Calls back with the first error, or null. */
  void start(HealingPlan plan, HealingConfig config, Consumer<@Nullable String> done) {
    // If an operator has changed a replication factor meanwhile, the controller rejects that move.
    var request =
        new AlterPartitionReassignmentsRequestData()
            .setAllowReplicationFactorChange(plan.moves().stream().anyMatch(Plan.Move::resizes));
    if (plan.isGrowth()) {
      // While healing is enabled, the brokers throttle all moves by themselves.
      PrivateField.DEFAULT_GROWTH.putLong(
          request, config.isEnabled() ? 0 : config.bytesPerSecond());
    }
    Map<String, ReassignableTopic> topics = new TreeMap<>();
    for (Plan.Move move : plan.moves()) {
      topics
          .computeIfAbsent(move.partition().topic(), name -> new ReassignableTopic().setName(name))
          .partitions()
          .add(
              new ReassignablePartition()
                  .setPartitionIndex(move.partition().partition())
                  .setReplicas(move.to()));
    }
    request.topics().addAll(topics.values());
    controller.reassign(
        request,
        Reply.of(
            response -> done.accept(record(plan, response)),
            cause -> done.accept(String.valueOf(cause.getMessage()))));
  }

  private @Nullable String record(
      HealingPlan plan, AlterPartitionReassignmentsResponseData response) {
    String error =
        response.errorCode() == Errors.NONE.code()
            ? null
            : Errors.forCode(response.errorCode()).message();
    Set<TopicPartition> started = new HashSet<>();
    for (var topic : response.responses()) {
      for (var one : topic.partitions()) {
        if (one.errorCode() == Errors.NONE.code()) {
          started.add(new TopicPartition(topic.name(), one.partitionIndex()));
        } else if (error == null) {
          error = String.valueOf(one.errorMessage());
        }
      }
    }
    for (Plan.Reason reason : Plan.Reason.values()) {
      List<Plan.Move> moves =
          plan.moves().stream()
              .filter(one -> one.reason() == reason && started.contains(one.partition()))
              .toList();
      if (!moves.isEmpty()) {
        var action =
            new HealingStatus.Action(
                clock.wallMs(),
                moves.size(),
                moves.stream().mapToLong(Plan.Move::bytes).sum(),
                plan.describe(reason));
        Probe.HEALING_MOVES_REPLICAS.reached();
        LOG.info(
            "Moving {} partitions ({} bytes) because {}",
            action.partitions(),
            action.bytes(),
            action.reason());
        if (actions.size() == MAX_ACTIONS) {
          actions.remove();
        }
        actions.add(action);
      }
    }
    return error;
  }
}
