package dev.tidemark.broker;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import dev.tidemark.log.LogId;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicas that a start found damaged or missing, until each is copied anew from its leader
 * (docs/decisions/0020-a-damaged-replica-is-copied-anew.md). Owned by the data shard.
 *
 * <p>A replica begins anew only while another broker leads and this one is neither in sync nor
 * eligible. No leader can propose it meanwhile, for in this run it has never fetched. One that the
 * metadata still count asks to be taken out first. The last one that may lead is left as it is,
 * offline: its files are the best there is.
 */
final class DamagedReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedReplicas.class);
  private static final long LOOK_MS = 500;

  /** Each takes syncs on the data shard, or a request that proposals of ISRs wait behind. */
  private static final int AT_ONCE = 8;

  private final int nodeId;
  private final Timers timers;
  private final HostedLogs logs;
  private final Partitions partitions;
  private final LedPartitionCalls calls;
  private final Set<LogId> damaged = new LinkedHashSet<>();
  private int withdrawing;

  DamagedReplicas(
      int nodeId, Timers timers, HostedLogs logs, Partitions partitions, LedPartitionCalls calls) {
    this.nodeId = nodeId;
    this.timers = timers;
    this.logs = logs;
    this.partitions = partitions;
    this.calls = calls;
  }

  /** The start has taken it offline. */
  void add(LogId id) {
    damaged.add(id);
  }

  /** It is deleted, or others have it now. */
  void forget(LogId id) {
    damaged.remove(id);
  }

  /** Does what the metadata allow, and looks again for as long as one is left. */
  void repair() {
    if (!logs.isOpen() || damaged.isEmpty()) {
      return;
    }
    for (LogId id : damaged.stream().limit(AT_ONCE - withdrawing).toList()) {
      damaged.remove(id);
      damaged.add(id); // the others come first next time
      repair(id);
    }
    timers.schedule(LOOK_MS, this::repair);
  }

  private void repair(LogId id) {
    PartitionRegistration state = logs.roles().state(id);
    if (state == null) {
      return;
    }
    if (Replicas.contains(state.isr, nodeId) || Replicas.contains(state.elr, nodeId)) {
      if (state.replicas.length > 1) {
        withdrawing++;
        calls.withdraw(id, () -> withdrawing--);
      }
    } else if (state.hasLeader()) {
      beginAnew(id, state);
    }
  }

  private void beginAnew(LogId id, PartitionRegistration state) {
    List<DataFolder> folders =
        logs.folders().stream().filter(one -> one.holds(id) || one.isKnownAs(id)).toList();
    if (!logs.onlineFolders().containsAll(folders)) {
      return;
    }
    try {
      for (DataFolder folder : folders) {
        folder.setAsideDamaged(id);
      }
    } catch (IOException e) {
      logs.suspectFolders();
      LOG.debug("The damaged files of {} are not set aside yet: {}", id, e.getMessage());
      return;
    }
    Probe.DAMAGED_REPLICA_BEGINS_ANEW.reached();
    LOG.warn("{} is copied anew from its leader, broker {}", id, state.leader);
    damaged.remove(id);
    partitions.removeOffline(id);
    logs.makeAnew(id, state);
  }
}
