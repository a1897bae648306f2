package dev.tidemark.controller.election;

import dev.tidemark.metadata.ReplicaReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Builds the change that one decision makes to a partition. All steps result in one record, with
 * one new partition epoch and at most one new leader epoch.
 *
 * <p>Two rules hold for any sequence of steps. First, a leader that may still serve is never
 * replaced directly: the partition becomes leaderless, and the next leader is elected once the old
 * one is known to have stopped. Second, a replica that leaves an ISR below the min ISR joins the
 * ELR (KIP-966), because the high watermark cannot advance without it; a replica that shut down
 * uncleanly does not.
 */
public final class PartitionChange {
  private static final int NO_LEADER = LeaderConstants.NO_LEADER;

  /** The decision's view of the brokers and of this partition. */
  public interface Facts {
    /** Whether the broker is unfenced, is not shutting down, and has the log directory online. */
    boolean isActive(int brokerId, Uuid directory);

    /** True unless the broker is proven to have stopped serving. */
    boolean mayServe(int brokerId);

    /** Whether an earlier leader of this partition may still serve, which delays the election. */
    boolean isHeld();

    /**
     * Whether the broker has just returned from a power loss and is expected to be unfenced soon.
     */
    boolean isRecovering(int brokerId);

    /** min.insync.replicas, not capped by the replication factor. */
    int minInsyncReplicas();

    boolean isElrEnabled();

    boolean allowsUncleanElection();

    /** {@code tidemark.commit.slack}; 0 under the ISR rule. */
    int commitSlack();

    /** Starts or continues the bounded wait for more reports; false once it has expired. */
    boolean awaitsLateReports();

    /** The broker's report of its replica in the committed leader epoch, or null. */
    @Nullable ReplicaReport report(int brokerId);
  }

  private final PartitionRegistration base;
  private final Facts facts;
  private final Map<Integer, Uuid> directories = new HashMap<>();
  private List<Integer> replicas;
  private List<Integer> isr;
  private List<Integer> adding;
  private List<Integer> removing;
  private List<Integer> elr;
  private List<Integer> lastKnown;
  private int leader;
  private LeaderRecoveryState recovery;
  private int minLeaderEpoch;
  private boolean newEpoch;
  private boolean newPartitionEpoch;
  private boolean steppedDown;
  private boolean unclean;

  public PartitionChange(PartitionRegistration base, Facts facts) {
    this.base = base;
    this.facts = facts;
    this.replicas = Replicas.toList(base.replicas);
    this.isr = Replicas.toList(base.isr);
    this.adding = Replicas.toList(base.addingReplicas);
    this.removing = Replicas.toList(base.removingReplicas);
    this.elr = Replicas.toList(base.elr);
    this.lastKnown = Replicas.toList(base.lastKnownElr);
    this.leader = base.leader;
    this.recovery = base.leaderRecoveryState;
    for (int i = 0; i < base.replicas.length; i++) {
      directories.put(base.replicas[i], base.directories[i]);
    }
  }

  public List<Integer> replicas() {
    return replicas;
  }

  public List<Integer> isr() {
    return isr;
  }

  public List<Integer> elr() {
    return elr;
  }

  public int leader() {
    return leader;
  }

  public boolean hasLeader() {
    return leader != NO_LEADER;
  }

  public int commitSlack() {
    return facts.commitSlack();
  }

  /** Whether this is a leaderless quorum commit partition, whose election needs replica reports. */
  public boolean awaitsReports() {
    return commitSlack() > 0 && !hasLeader();
  }

  /**
   * Whether the ISR rule can take over from quorum commit: the ISR has all committed records, and
   * is large enough to need no ELR.
   */
  public boolean isDrained() {
    ReplicaReport report = hasLeader() ? facts.report(leader) : null;
    return report != null
        && report.status() == ReplicaReport.Status.DRAINED
        && isr.size() >= effectiveMinIsr();
  }

  /**
   * Whether the reassignment is ready to complete but removes this replica, so that electing the
   * replica would block it.
   */
  boolean blocksReassignment(int replica) {
    return removing.contains(replica) && isr.containsAll(without(replicas, removing));
  }

  /** Whether the record will start a new leader epoch. */
  boolean startsEpoch() {
    return leader != base.leader || (newEpoch && hasLeader());
  }

  /** The leader epoch after this change. */
  public int leaderEpoch() {
    return Math.max(minLeaderEpoch, base.leaderEpoch + (startsEpoch() ? 1 : 0));
  }

  /** Whether this change's election may have lost acknowledged records. */
  boolean isUnclean() {
    return unclean;
  }

  public boolean isActive(int replica) {
    return replicas.contains(replica) && facts.isActive(replica, directory(replica));
  }

  /** Removes a replica that has lost no records from the ISR. */
  public void leaveIsr(int replica) {
    if (isr.contains(replica)) {
      replaceIsr(without(isr, List.of(replica)), List.of());
    }
    settle();
  }

  /** Removes a replica that may have lost records from the ISR and ELR. */
  public void stopUncleanly(int replica) {
    if (leader == replica) {
      loseLeader(); // it may lead again, but must not reuse offsets within the same epoch
    }
    if (!facts.isElrEnabled()) {
      leaveIsr(replica);
      return;
    }
    if (isr.contains(replica)) {
      replaceIsr(without(isr, List.of(replica)), List.of(replica));
    }
    elr = without(elr, List.of(replica));
    settle();
  }

  /**
   * Removes a replica that cannot serve or has lost records. Returns false and changes nothing if
   * the same replica would be elected again at once.
   */
  public boolean withdraw(int replica) {
    List<Integer> successors = new ArrayList<>(isr);
    successors.addAll(elr);
    if (facts.isElrEnabled() && facts.allowsUncleanElection()) {
      LogComparison logs = logs();
      replicas.stream()
          .filter(one -> isActive(one) && !logs.isOffline(one))
          .forEach(successors::add);
    }
    successors.removeAll(List.of(replica));
    boolean comparesLogs =
        facts.isElrEnabled() && !facts.allowsUncleanElection() && replicas.size() > 1;
    if (successors.isEmpty() && !comparesLogs) {
      return false;
    }
    if (leader == replica) {
      loseLeader();
      steppedDown = committedLeaderMayServe();
    }
    stopUncleanly(replica);
    return true;
  }

  /**
   * Whether, under quorum commit, too few other ISR and ELR members are active to elect a successor
   * without the leader's log.
   */
  public boolean needsLeadersVote() {
    return commitSlack() > 0
        && !facts.allowsUncleanElection()
        && otherMembers().stream().filter(this::isActive).count() <= commitSlack();
  }

  /**
   * Removes followers from the ISR and ELR, unless too few members would remain for an election.
   */
  public void excludeFromElection(List<Integer> followers) {
    if (without(otherMembers(), followers).size() > commitSlack()) {
      intersect(otherMembers(), followers).forEach(this::stopUncleanly);
    }
  }

  private List<Integer> otherMembers() {
    return replicas.stream()
        .filter(id -> id != leader && (isr.contains(id) || elr.contains(id)))
        .toList();
  }

  /** Applies the ISR that the leader proposes, which includes the leader. */
  public void setIsr(List<Integer> proposed, LeaderRecoveryState proposedRecovery) {
    replaceIsr(proposed, List.of());
    recovery = proposedRecovery;
    settle();
  }

  /**
   * Sets the assignment. {@code newReplicas} includes the adding and removing replicas. Replicas
   * outside it are dropped at once.
   */
  public void setReplicas(
      List<Integer> newReplicas, List<Integer> newAdding, List<Integer> newRemoving) {
    if (!newReplicas.containsAll(replicas)) {
      newEpoch = true; // so that the leader rejects fetches of the dropped replicas
    }
    replicas = List.copyOf(newReplicas);
    adding = List.copyOf(newAdding);
    removing = List.copyOf(newRemoving);
    elr = intersect(elr, replicas);
    lastKnown = intersect(lastKnown, replicas);
    replaceIsr(intersect(isr, replicas), List.of());
    settle();
  }

  public void setDirectory(int replica, Uuid directory) {
    directories.put(replica, directory);
  }

  /** Empties the ELR if the ISR reaches the current min ISR. Elects no leader. */
  public void shrinkElr() {
    replaceIsr(isr, List.of());
  }

  /** Starts a new leader epoch with the same leader. */
  public void renewEpoch() {
    newEpoch = true;
  }

  /** Like {@link #renewEpoch}, but to at least {@code leaderEpoch}, also without a leader. */
  public void raiseEpochTo(int leaderEpoch) {
    newEpoch = true;
    minLeaderEpoch = leaderEpoch;
    newPartitionEpoch |= leaderEpoch > base.leaderEpoch;
  }

  /** Invalidates all AlterPartition requests that name the committed partition epoch. */
  public void bumpPartitionEpoch() {
    newPartitionEpoch = true;
  }

  boolean isLastLeader(int replica) {
    return lastKnown.contains(replica);
  }

  public void forgetLastLeader() {
    lastKnown = List.of();
  }

  public LogComparison logs() {
    return new LogComparison(replicas, lastKnown, facts::report);
  }

  /** Elects a leader if there is none, or if the current one cannot continue. */
  public void electIfNeeded() {
    settle();
  }

  /**
   * Moves leadership to the preferred replica; false if that replica cannot lead or already leads.
   */
  public boolean electPreferred() {
    int preferred = replicas.get(0);
    if (leader == preferred
        || !isr.contains(preferred)
        || !isActive(preferred)
        || awaitsReports()) {
      return false;
    }
    loseLeader();
    steppedDown = committedLeaderMayServe();
    settle();
    return true;
  }

  /**
   * Elects the best active replica of a leaderless partition; false if there is none. While an old
   * leader may still serve, returns true without electing.
   */
  public boolean electUncleanly() {
    LeaderChoice choice =
        awaitsReports()
            ? new QuorumElection(this, facts).chooseUncleanly()
            : LeaderChoice.of(replicas, isr, elr, logs(), true, this::isActive);
    if (hasLeader() || choice.leader() == NO_LEADER || logs().isOffline(choice.leader())) {
      return false;
    }
    if (!facts.isHeld()) {
      applyChoice(choice);
    }
    return true;
  }

  /**
   * Elects the operator's choice, even if it lacks records; false if it cannot lead or an old
   * leader may still serve.
   */
  public boolean electUncleanly(int replica) {
    if (hasLeader() || !isActive(replica) || logs().isOffline(replica) || facts.isHeld()) {
      return false;
    }
    applyChoice(new LeaderChoice(replica, true));
    return true;
  }

  /** The effective min ISR. Replicas that are being added do not raise it. */
  public int effectiveMinIsr() {
    return Math.min(facts.minInsyncReplicas(), Math.max(1, replicas.size() - adding.size()));
  }

  private void replaceIsr(List<Integer> newIsr, List<Integer> lost) {
    if (!facts.isElrEnabled()) {
      elr = List.of();
      lastKnown = List.of();
      isr =
          newIsr.isEmpty() ? isr : newIsr; // the last member stays, or no replica could lead again
      return;
    }
    // Under quorum commit, a replica that leaves the ISR may have records that the ISR lacks.
    if (newIsr.size() >= effectiveMinIsr() && commitSlack() == 0) {
      elr = List.of();
    } else {
      Set<Integer> eligible = new LinkedHashSet<>(elr);
      eligible.addAll(isr);
      elr = intersect(without(List.copyOf(eligible), newIsr), without(replicas, lost));
    }
    isr = newIsr;
  }

  /**
   * Removes a leader that cannot continue, elects one if allowed, and completes a finished
   * reassignment.
   */
  private void settle() {
    if (hasLeader() && !(isr.contains(leader) && isActive(leader))) {
      loseLeader();
    }
    if (!hasLeader() && !steppedDown && !facts.isHeld()) {
      elect();
    }
    completeReassignment();
  }

  private void elect() {
    if (isr.isEmpty() && intersect(lastKnown, elr).stream().anyMatch(facts::isRecovering)) {
      // Wait for the recovering last leader: it may have synced acks=1 records that no other
      // replica has.
      return;
    }
    if (awaitsReports()) {
      // Replica logs stop changing only in an epoch without a leader, so that epoch must commit
      // before the election.
      applyChoice(base.hasLeader() ? LeaderChoice.NONE : new QuorumElection(this, facts).choose());
      return;
    }
    LeaderChoice choice =
        LeaderChoice.of(replicas, isr, elr, logs(), facts.allowsUncleanElection(), this::isActive);
    if (choice.leader() == base.leader || !committedLeaderMayServe()) {
      applyChoice(choice);
    }
  }

  private boolean committedLeaderMayServe() {
    return base.leader != NO_LEADER && facts.mayServe(base.leader);
  }

  private Uuid directory(int replica) {
    return directories.getOrDefault(replica, DirectoryId.UNASSIGNED);
  }

  private void applyChoice(LeaderChoice choice) {
    if (choice.leader() == NO_LEADER) {
      return;
    }
    leader = choice.leader();
    newEpoch = true;
    lastKnown = List.of();
    if (choice.isUnclean()) {
      isr = List.of(leader);
      elr = List.of(); // the former members' logs may diverge from the new leader's
      recovery = LeaderRecoveryState.RECOVERING;
      unclean = true;
    } else if (!isr.contains(leader)) {
      List<Integer> joined = new ArrayList<>(commitSlack() > 0 ? isr : List.of());
      joined.add(leader);
      replaceIsr(joined, List.of());
    }
  }

  private void loseLeader() {
    if (facts.isElrEnabled() && hasLeader()) {
      lastKnown = List.of(leader);
    }
    leader = NO_LEADER;
    newEpoch = true;
  }

  /** Completes a reassignment once all target replicas are in sync (KAFKA-15665). */
  private void completeReassignment() {
    if ((adding.isEmpty() && removing.isEmpty()) || !hasLeader()) {
      return;
    }
    List<Integer> targets = without(replicas, removing);
    if (!isr.containsAll(targets)) {
      return;
    }
    if (!targets.contains(leader)) {
      if (targets.stream().noneMatch(this::isActive)) {
        return;
      }
      loseLeader();
      steppedDown = committedLeaderMayServe();
      if (steppedDown) {
        return;
      }
      elect();
      if (!targets.contains(leader)) {
        return;
      }
    }
    int minIsrBefore = effectiveMinIsr();
    replicas = targets;
    adding = List.of();
    // An AlterPartition response cannot carry the new assignment, so a new epoch makes the leader
    // wait for the metadata.
    newEpoch |= !removing.isEmpty() || effectiveMinIsr() != minIsrBefore;
    removing = List.of();
    elr = intersect(elr, targets);
    replaceIsr(intersect(isr, targets), List.of());
  }

  /** The record that applies this change to the committed state; empty if nothing changed. */
  public Optional<PartitionChangeRecord> record(PartitionKey key) {
    PartitionChangeRecord record =
        new PartitionChangeRecord().setTopicId(key.topicId()).setPartitionId(key.partition());
    boolean changed = startsEpoch();
    if (changed) {
      record.setLeader(leader);
    }
    if (!isr.equals(Replicas.toList(base.isr))) {
      record.setIsr(isr);
      changed = true;
    }
    changed |= diffReplicas(record);
    if (!elr.equals(Replicas.toList(base.elr))) {
      record.setEligibleLeaderReplicas(elr);
      changed = true;
    }
    if (!lastKnown.equals(Replicas.toList(base.lastKnownElr))) {
      record.setLastKnownElr(lastKnown);
      changed = true;
    }
    if (recovery != base.leaderRecoveryState) {
      record.setLeaderRecoveryState(recovery.value());
      changed = true;
    }
    return changed || newPartitionEpoch ? Optional.of(record) : Optional.empty();
  }

  private boolean diffReplicas(PartitionChangeRecord record) {
    boolean changed = false;
    if (!replicas.equals(Replicas.toList(base.replicas))) {
      record.setReplicas(replicas);
      changed = true;
    }
    if (!adding.equals(Replicas.toList(base.addingReplicas))) {
      record.setAddingReplicas(adding);
      changed = true;
    }
    if (!removing.equals(Replicas.toList(base.removingReplicas))) {
      record.setRemovingReplicas(removing);
      changed = true;
    }
    List<Uuid> directoryIds = new ArrayList<>();
    for (int replica : replicas) {
      directoryIds.add(directory(replica));
    }
    if (!directoryIds.equals(List.of(base.directories))) {
      record.setDirectories(directoryIds);
      changed = true;
    }
    return changed;
  }

  private static List<Integer> without(List<Integer> list, List<Integer> removed) {
    return list.stream().filter(one -> !removed.contains(one)).toList();
  }

  private static List<Integer> intersect(List<Integer> list, List<Integer> others) {
    return list.stream().filter(others::contains).toList();
  }
}
