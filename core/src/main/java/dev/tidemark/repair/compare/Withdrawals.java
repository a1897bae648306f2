package dev.tidemark.repair.compare;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.membership.WithdrawalRequest;
import dev.tidemark.metadata.MetadataView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Sends batched requests to the controller to remove online replicas from the ISR and ELR. It does
 * not retry; a caller that still needs the withdrawal adds it again. Owned by the data shard.
 */
final class Withdrawals {
  private static final int MAX_PER_REQUEST = 5_000;

  private final int nodeId;
  private final Timers timers;
  private final MetadataView view;
  private final LedPartitionCalls controller;
  private final Map<LogId, WithdrawalRequest> pending = new LinkedHashMap<>();
  private boolean isBusy;

  Withdrawals(int nodeId, Timers timers, MetadataView view, LedPartitionCalls controller) {
    this.nodeId = nodeId;
    this.timers = timers;
    this.view = view;
    this.controller = controller;
  }

  /** Whether this broker's replica is in the ISR or ELR, according to the local metadata. */
  boolean isElectable(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state != null
        && (Replicas.contains(state.isr, nodeId) || Replicas.contains(state.elr, nodeId));
  }

  /**
   * Queues a withdrawal. It also ends {@code leaderEpoch}, so that the leader discards its state
   * for the replica. A leader withdraws {@code peers} together with itself.
   */
  void add(LogId id, int leaderEpoch, List<Integer> peers) {
    if (pending.size() < MAX_PER_REQUEST) {
      pending.put(id, new WithdrawalRequest(leaderEpoch, false, peers));
    }
    if (!isBusy) {
      timers.schedule(0, this::send);
      isBusy = true;
    }
  }

  private void send() {
    Map<LogId, WithdrawalRequest> due = new LinkedHashMap<>(pending);
    pending.clear();
    due.keySet().removeIf(id -> !isElectable(id));
    isBusy = !due.isEmpty();
    if (isBusy) {
      controller.withdraw(due, irreplaceable -> timers.schedule(0, this::send));
    }
  }
}
