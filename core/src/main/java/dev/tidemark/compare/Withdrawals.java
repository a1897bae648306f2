package dev.tidemark.compare;

import dev.tidemark.env.Timers;
import dev.tidemark.log.LogId;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.membership.WithdrawalRequest;
import dev.tidemark.metadata.MetadataView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Asks the controller to take replicas that stay online out of ISR and ELR, many in one request.
 * Whoever still needs it afterwards asks again. Owned by the data shard.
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

  /** Whether the local metadata have this broker's replica in ISR or ELR. */
  boolean isElectable(LogId id) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    return state != null
        && (Replicas.contains(state.isr, nodeId) || Replicas.contains(state.elr, nodeId));
  }

  /**
   * Also ends {@code leaderEpoch}, so that its leader forgets how far the replica was. A leader
   * takes {@code peers} with it.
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
