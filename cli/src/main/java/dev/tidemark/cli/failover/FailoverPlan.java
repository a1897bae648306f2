package dev.tidemark.cli.failover;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.survey.ControllerReport;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Survey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Chooses new leaders, and finds anything that blocks a failover. It does not change the cluster.
 */
public final class FailoverPlan {
  /**
   * One change of leader.
   *
   * @param onlyTo whether it is an error if a broker other than {@code to} is elected; under quorum
   *     commit, the controller may find a better successor
   * @param lagOffsets how far the target is behind the leader; null if the leader did not report
   *     its offsets
   */
  public record Move(
      TopicPartition partition,
      PartitionFacts before,
      int to,
      boolean onlyTo,
      @Nullable Long lagOffsets) {
    boolean isUnclean() {
      return before.leader() < 0;
    }
  }

  private final Survey survey;
  private final Map<TopicPartition, Map<Integer, ReplicaStatus>> replicas;
  private final Map<Integer, Integer> leaderCounts = new HashMap<>();
  private final List<Move> moves = new ArrayList<>();
  private final List<String> blockers = new ArrayList<>();
  private List<Candidate> candidates = List.of();

  private FailoverPlan(Survey survey) {
    this.survey = survey;
    this.replicas = survey.replicas();
    survey.partitions().values().forEach(one -> leaderCounts.merge(one.leader(), 1, Integer::sum));
    if (survey.controller() == null) {
      blockers.add("No active controller responded; start a majority of the controllers.");
    }
  }

  /**
   * Plans to move all of a broker's leaderships, and checks that the cluster can keep serving
   * without that broker.
   */
  public static FailoverPlan ofBroker(Survey survey, int broker, @Nullable Integer to) {
    FailoverPlan plan = new FailoverPlan(survey);
    plan.checkVoters(survey.broker(broker).id());
    if (survey.hidesTopics()) {
      plan.blockers.add(HiddenTopics.CAUSE + "; " + HiddenTopics.REMEDY + ".");
      return plan;
    }
    survey
        .partitions()
        .forEach((partition, facts) -> {
          if (facts.replicas().contains(broker)
              && (facts.leader() != broker || plan.chooseLeader(partition, facts, to))) {
            plan.checkIsr(partition, facts, broker);
          }
        });
    return plan;
  }

  /**
   * Plans to move one leadership. For a partition without a leader, the plan lists {@link
   * #candidates} for an unclean election.
   */
  public static FailoverPlan ofPartition(
      Survey survey, TopicPartition partition, @Nullable Integer to) {
    PartitionFacts facts = survey.partitions().get(partition);
    if (facts == null) {
      throw new IllegalArgumentException(
          "there is no partition "
              + partition
              + "; see 'tidemark topic list' and 'tidemark topic describe'");
    }
    FailoverPlan plan = new FailoverPlan(survey);
    if (facts.leader() < 0) {
      plan.chooseUncleanly(partition, facts, to);
    } else if (to == null || to != facts.leader()) {
      plan.chooseLeader(partition, facts, to);
    }
    return plan;
  }

  /** Returns the moves that are possible, even if others are blocked. */
  public List<Move> moves() {
    return survey.controller() == null ? List.of() : moves;
  }

  /** Returns the reasons why a partition cannot move or the broker must not be stopped. */
  public List<String> blockers() {
    return blockers;
  }

  /** Returns the candidates, the best first, if the move is an unclean election. */
  public List<Candidate> candidates() {
    return candidates;
  }

  private boolean chooseLeader(
      TopicPartition partition, PartitionFacts facts, @Nullable Integer to) {
    if (survey.controller() != null && survey.controller().reassignments().containsKey(partition)) {
      blockers.add(
          partition
              + " is being reassigned; wait until 'tidemark topic moves' no longer lists it.");
      return false;
    }
    List<Integer> eligible = inSyncWithout(facts, facts.leader());
    if (eligible.isEmpty() || (to != null && !eligible.contains(to))) {
      blockers.add(
          eligible.isEmpty()
              ? partition + " has no other running in-sync replica; add or start one."
              : "Broker %d is not a running in-sync follower of %s; choose from %s."
                  .formatted(to, partition, eligible));
      return false;
    }
    Map<Integer, ReplicaStatus> logs = replicas.getOrDefault(partition, Map.of());
    ReplicaStatus leader = logs.get(facts.leader());
    Map<Integer, Long> ends = new HashMap<>();
    logs.forEach((id, log) -> ends.put(id, log.logEndOffset()));
    if (leader != null && leader.leader() != null) {
      // Prefer the leader's view of its followers, which is from a single instant. The followers'
      // own reports are from different instants, so under load they are not comparable.
      leader.leader().followers().stream()
          .filter(one -> one.logEndOffset() >= 0)
          .forEach(one -> ends.put(one.brokerId(), one.logEndOffset()));
    }
    int target =
        to != null
            ? to
            : Collections.min(
                eligible,
                Comparator.<Integer>comparingLong(id -> -ends.getOrDefault(id, -1L))
                    .thenComparingInt(id -> leaderCounts.getOrDefault(id, 0)));
    leaderCounts.merge(target, 1, Integer::sum);
    moves.add(
        new Move(
            partition,
            facts,
            target,
            to != null,
            leader == null
                ? null
                : Math.max(0, leader.logEndOffset() - ends.getOrDefault(target, 0L))));
    return true;
  }

  private void chooseUncleanly(
      TopicPartition partition, PartitionFacts facts, @Nullable Integer to) {
    candidates = Candidate.rank(replicas.getOrDefault(partition, Map.of()));
    candidates.stream()
        .filter(one -> to == null || one.broker() == to)
        .findFirst()
        .ifPresentOrElse(
            one -> moves.add(new Move(partition, facts, one.broker(), true, null)),
            () ->
                blockers.add(
                    "%s has no running replica%s; its replicas are on brokers %s."
                        .formatted(
                            partition, to == null ? "" : " on broker " + to, facts.replicas())));
  }

  private void checkIsr(TopicPartition partition, PartitionFacts facts, int broker) {
    int remaining = inSyncWithout(facts, broker).size();
    int required = survey.rules(partition.topic()).requiredIsr(facts);
    if (remaining < required) {
      blockers.add(
          "Without broker %d, the ISR of %s has size %d, and acks=all needs %d."
              .formatted(broker, partition, remaining, required));
    }
  }

  private void checkVoters(int broker) {
    ControllerReport controller = survey.controller();
    if (controller == null || !controller.voters().contains(broker)) {
      return;
    }
    long remaining =
        controller.voters().stream()
            .filter(id -> id != broker && !controller.laggingVoters().contains(id))
            .filter(id ->
                survey.isServing(id)
                    || survey.brokers().stream().noneMatch(node -> node.id() == id))
            .count();
    if (remaining <= controller.voters().size() / 2) {
      blockers.add(
          "Without node %d, %d of %d controllers remain, which is no majority."
              .formatted(broker, remaining, controller.voters().size()));
    }
  }

  private List<Integer> inSyncWithout(PartitionFacts facts, int broker) {
    return facts.replicas().stream()
        .filter(id -> id != broker && facts.isr().contains(id) && survey.isServing(id))
        .toList();
  }
}
