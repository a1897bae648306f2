package dev.tidemark.partition.hosting;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.membership.WithdrawalRequest;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Withdraws replicas from ISR and ELR if they cannot serve or may have lost records, and keeps them
 * offline until the metadata shows the withdrawal. An offline replica does no harm even if it is
 * elected meanwhile. Owned by the data shard. See
 * docs/internals/decisions/0022-which-replicas-stay-eligible.md.
 */
final class ReplicaWithdrawals {
  private static final long RETRY_MS = 500;
  private static final int MAX_PER_REQUEST = 5_000;

  /**
   * How long a failed leader under quorum commit stays in the electorate while its log may still
   * reopen intact. It then withdraws, so that an operator can elect another leader.
   */
  private static final long MAX_REOPEN_MS = 300_000;

  private final Timers timers;
  private final ReplicaRoles roles;
  private final LedPartitionCalls calls;
  private final Map<LogId, Withdrawal> pending = new LinkedHashMap<>();
  private Timers.@Nullable Timer timer;
  private boolean inFlight;
  private boolean changedInFlight;

  private static final class Withdrawal {
    /**
     * The last leader epoch in which the replica had a role, or -1. The leader of that epoch may
     * still consider the replica caught up.
     */
    int fetchedEpoch = -1;

    /**
     * The replica cannot serve reads either, so it withdraws even if no other replica is eligible.
     */
    boolean isOffline;

    /**
     * The controller has kept the replica eligible, because there is no other replica that it could
     * elect.
     */
    boolean isIrreplaceable;

    /**
     * The log failed while open, so its end offset is known, and there is no sign yet that it has
     * lost records.
     */
    boolean mayBeIntact;
  }

  ReplicaWithdrawals(Timers timers, ReplicaRoles roles, LedPartitionCalls calls) {

    this.timers = timers;
    this.roles = roles;
    this.calls = calls;
  }

  /** The replica's log rejects appends, and may be shorter when it is reopened. */
  void onFailed(LogId id, int leaderEpoch) {
    boolean isFirst = !pending.containsKey(id);
    Withdrawal withdrawal = add(id);
    withdrawal.fetchedEpoch = Math.max(withdrawal.fetchedEpoch, leaderEpoch);
    if (isFirst && roles.isLed(id) && roles.commitConfig(id).isQuorum()) {
      withdrawal.mayBeIntact = true;
      timers.schedule(MAX_REOPEN_MS, () -> withdrawal.mayBeIntact = false);
    }
  }

  /**
   * An attempt to reopen a log that has served has failed. That is no sign that the log has lost
   * records.
   */
  void onReopenFailed(LogId id) {
    boolean mayBeIntact = mayBeIntact(id);
    onOfflineAfterServing(id);
    add(id).mayBeIntact = mayBeIntact;
  }

  /**
   * Whether the replica is a leader under quorum commit whose log may still be intact. After {@link
   * #admit}, true means that it has lost no records.
   */
  boolean mayBeIntact(LogId id) {
    Withdrawal withdrawal = pending.get(id);
    return withdrawal != null && withdrawal.mayBeIntact && roles.isLed(id);
  }

  /** Requests the next leader epoch for a reopened log that may have lost records. */
  void renewAfterLoss(LogId id, Reply<Integer> reply) {
    calls.renewAfterLoss(id, reply);
  }

  /** The replica's log cannot be opened. */
  void onOffline(LogId id) {
    Withdrawal withdrawal = add(id);
    withdrawal.isOffline = true;
    withdrawal.mayBeIntact = false;
  }

  /**
   * Like {@link #onOffline}, for a replica that has served since the broker started. Its leader
   * epoch must end too: its last Fetch request stays in the leader's session, and could otherwise
   * bring it back into the ISR.
   */
  void onOfflineAfterServing(LogId id) {
    Withdrawal withdrawal = add(id);
    PartitionRegistration state = roles.state(id);
    onOffline(id);
    if (withdrawal.fetchedEpoch < 0 && state != null) {
      withdrawal.fetchedEpoch = state.leaderEpoch;
    }
  }

  private Withdrawal add(LogId id) {
    schedule(0);
    return pending.computeIfAbsent(id, any -> new Withdrawal());
  }

  /** The replica serves again, or is gone. */
  void forget(LogId id) {
    pending.remove(id);
  }

  /** Throws if a log that was just opened must stay offline for now. */
  void admit(PartitionLog log) throws IOException {
    long expectedEnd = log.manifest().loaded().expectedEndOffset();
    Withdrawal withdrawal = pending.get(log.id());
    boolean isShort = log.logEndOffset() < expectedEnd;
    if (isShort && withdrawal != null) {
      withdrawal.mayBeIntact = false;
    }
    boolean isSuspect =
        isShort || (withdrawal != null && withdrawal.isOffline && !mayBeIntact(log.id()));
    boolean isIrreplaceable = withdrawal != null && withdrawal.isIrreplaceable;
    if (isSuspect && !isIrreplaceable && roles.isReplicated(log.id()) && !isWithdrawn(log.id())) {
      Probe.INCOMPLETE_REPLICA_HELD_BACK.reached();
      throw new IOException(
          "its log ends at offset %d and may have lost records; it rejoins automatically once the controller has removed it from ISR and ELR"
              .formatted(log.logEndOffset()));
    }
    if (expectedEnd > 0) {
      log.manifest().apply(new LogEdit.Admit());
    }
  }

  /** Whether neither the controller nor the leader still relies on the replica's records. */
  boolean isWithdrawn(LogId id) {
    PartitionRegistration state = roles.state(id);
    Withdrawal withdrawal = pending.get(id);
    return state != null
        && !roles.isElectable(state)
        && (withdrawal == null
            || !state.hasLeader()
            || state.leaderEpoch > withdrawal.fetchedEpoch);
  }

  /** A withdrawal request is valid for one partition epoch only, so it may have to be repeated. */
  void onPartitionChanged(LogId id) {
    Withdrawal withdrawal = pending.get(id);
    if (withdrawal != null) {
      withdrawal.isIrreplaceable = false;
      schedule(0);
    }
  }

  void stop() {
    pending.clear();
  }

  private void schedule(long delayMs) {
    if (inFlight) {
      changedInFlight = true;
      return;
    }
    if (timer != null) {
      timer.cancel();
    }
    timer = timers.schedule(delayMs, this::send);
  }

  private void send() {
    timer = null;
    Map<LogId, WithdrawalRequest> due = new LinkedHashMap<>();
    pending.forEach((id, withdrawal) -> {
      if (due.size() < MAX_PER_REQUEST && isDue(id, withdrawal)) {
        due.put(id, new WithdrawalRequest(withdrawal.fetchedEpoch, mayBeIntact(id), List.of()));
      }
    });
    if (!due.isEmpty()) {
      inFlight = true;
      changedInFlight = false;
      calls.withdraw(due, this::onResponse);
    }
  }

  private boolean isDue(LogId id, Withdrawal withdrawal) {
    PartitionRegistration state = roles.state(id);
    if (state == null || state.replicas.length == 1 || isWithdrawn(id)) {
      return false;
    }
    return withdrawal.isOffline
        || !roles.isElectable(state)
        || state.isr.length + state.elr.length > 1;
  }

  private void onResponse(List<LogId> irreplaceable) {
    inFlight = false;
    for (LogId id : irreplaceable) {
      Withdrawal withdrawal = pending.get(id);
      if (withdrawal != null) {
        withdrawal.isIrreplaceable = !changedInFlight;
      }
    }
    schedule(changedInFlight ? 0 : RETRY_MS);
  }
}
