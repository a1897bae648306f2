package dev.tidemark.sim.fault;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.SimShard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Stalls, delays or replays metadata, which epochs and leases must tolerate. {@code onDone} is
 * called when the fault has ended.
 */
final class MetadataFaults {
  private static final int MAX_LATE_MS = 4_000;
  private static final int REPEAT_MS = 200;

  /**
   * How many states or requests count as recent. Recent ones are the likeliest to be mistaken for
   * current ones.
   */
  private static final int RECENT = 6;

  private static final int MIN_ISR = 2;
  private static final int OVERTAKING_REQUESTS = 50;

  private final FaultContext context;
  private final CommittedState committed;
  private final Runnable onDone;
  private final List<ReceivedRequest> proposals = new ArrayList<>();
  private final List<ReceivedRequest> registrations = new ArrayList<>();
  private final List<ReceivedRequest> heartbeats = new ArrayList<>();
  private int overtakingLeft;

  MetadataFaults(FaultContext context, CommittedState committed, Runnable onDone) {
    this.context = context;
    this.committed = committed;
    this.onDone = onDone;
  }

  void stall(List<ClusterNode> nodes, int durationMs) {
    nodes.forEach(node -> node.stallMetadata(true));
    context.after(
        durationMs,
        "metadata come again",
        () -> {
          nodes.forEach(node -> node.stallMetadata(false));
          onDone.run();
        });
  }

  void delay(ClusterNode node, int durationMs) {
    node.delayMetadata(1 + context.randomness.nextInt(Math.min(MAX_LATE_MS, durationMs)));
    context.after(
        durationMs,
        "metadata come in time",
        () -> {
          node.delayMetadata(0);
          onDone.run();
        });
  }

  void repeatStates(ClusterNode node, int durationMs) {
    repeat(
        durationMs,
        () -> {
          for (SimShard shard : node.dataShards()) {
            shard.execute(() -> replayOldState(requireNonNull(node.insight())));
          }
        });
  }

  private void replayOldState(NodeInsight insight) {
    insight.forEachReplicaOfCurrentShard(
        replica -> replayOldState(replica, insight.applied(replica.log().id())));
  }

  private void replayOldState(HostedReplica replica, MetadataImage applied) {
    LogId id = replica.log().id();
    PartitionRegistration current = applied.topics().getPartition(id.topicId(), id.partition());
    if (current == null
        || replica.role() == null
        || replica.role().isStopped()
        || replica.role().leaderEpoch() != current.leaderEpoch) {
      return; // the replica is starting or stopping
    }
    List<PartitionRegistration> past =
        committed.states(id).stream()
            .filter(one -> one.partitionEpoch <= current.partitionEpoch)
            .toList();
    if (!past.isEmpty()) {
      PartitionRegistration old = recentOf(past);
      TopicLink link = requireNonNull(replica.role()).link();
      var _ =
          replica.apply(
              new CommittedPartition(
                  old.leader,
                  old.leaderEpoch,
                  old.partitionEpoch,
                  Replicas.toList(old.replicas),
                  Replicas.toList(old.isr),
                  Replicas.toList(old.elr),
                  old.replicas.length,
                  null,
                  link),
              MIN_ISR);
    }
  }

  /** Starts recording the requests that brokers send to controllers on other nodes. */
  void recordRequests() {
    context.cluster.tap(frame -> {
      if (frame.isRequest(ApiKeys.ALTER_PARTITION)) {
        onProposal(ReceivedRequest.parse(frame.payload()));
      } else if (frame.isRequest(ApiKeys.BROKER_REGISTRATION)) {
        keep(ReceivedRequest.parse(frame.payload()), registrations);
      } else if (frame.isRequest(ApiKeys.BROKER_HEARTBEAT)) {
        keep(ReceivedRequest.parse(frame.payload()), heartbeats);
      }
    });
  }

  /**
   * Lets a new AlterPartition overtake copies of its broker's previous ones. A copy that arrives at
   * a random time nearly always has an old leader epoch or changes nothing.
   */
  private void onProposal(ReceivedRequest request) {
    int known = proposals.size();
    keep(request, proposals);
    if (proposals.size() == known || overtakingLeft == 0) {
      return;
    }
    overtakingLeft--;
    List<ReceivedRequest> earlier =
        proposals.stream().limit(known).filter(one -> sender(one) == sender(request)).toList();
    for (ReceivedRequest old :
        earlier.subList(Math.max(0, earlier.size() - RECENT), earlier.size())) {
      context.after(1 + context.randomness.nextInt(REPEAT_MS), "a late copy", () -> replay(old));
    }
  }

  private static int sender(ReceivedRequest proposal) {
    return ((AlterPartitionRequestData) proposal.body().data()).brokerId();
  }

  private static void keep(ReceivedRequest request, List<ReceivedRequest> kept) {
    if (kept.stream().noneMatch(one -> one.body().data().equals(request.body().data()))) {
      kept.add(request);
    }
  }

  void repeatRequests(int durationMs) {
    overtakingLeft = OVERTAKING_REQUESTS;
    List<List<ReceivedRequest>> kinds = List.of(proposals, proposals, registrations, heartbeats);
    List<ReceivedRequest> kept = kinds.get(context.randomness.nextInt(kinds.size()));
    repeat(
        durationMs,
        () -> {
          if (!kept.isEmpty()) {
            ReceivedRequest old =
                context.randomness.chance(50)
                    ? recentOf(kept)
                    : kept.get(context.randomness.nextInt(kept.size()));
            replay(old);
          }
        });
  }

  private void replay(ReceivedRequest old) {
    context.cluster.all().stream()
        .filter(ClusterNode::isVoter)
        .forEach(node -> context.replay(old, node, ClusterNode.CONTROLLER_PORT));
  }

  private <T> T recentOf(List<T> all) {
    return all.get(all.size() - 1 - context.randomness.nextInt(Math.min(RECENT, all.size())));
  }

  private void repeat(int durationMs, Runnable once) {
    once.run();
    context.after(
        REPEAT_MS,
        "repeat",
        durationMs <= REPEAT_MS ? onDone : () -> repeat(durationMs - REPEAT_MS, once));
  }
}
