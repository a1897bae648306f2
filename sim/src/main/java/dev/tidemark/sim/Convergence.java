package dev.tidemark.sim;

import dev.tidemark.log.common.LogId;
import dev.tidemark.sim.check.Availability;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.check.ReplicaSurvey;
import dev.tidemark.sim.check.StoredRecord;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.fault.FaultMix;
import dev.tidemark.sim.fault.LastingFault;
import dev.tidemark.sim.load.TransactionWorkload;
import dev.tidemark.sim.load.Workload;
import dev.tidemark.virtual.HeldFrames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The final phase of a simulation, after the last fault has started. The cluster must recover, each
 * step within a bounded virtual time, and the replicas must then match the clients' histories.
 */
final class Convergence {
  private static final long STEP_TIMEOUT_MS = 90_000;
  private static final long POLL_INTERVAL_MS = 50;

  /**
   * A wait that is longer than a session timeout, so that state left from before a fault is not
   * mistaken for availability.
   */
  private static final long SETTLE_MS = 10_000;

  /**
   * How long a broker may reject new producers until old ones count as idle: 5 minutes, plus the
   * difference that clock jumps can make between two brokers.
   */
  private static final long MAX_THROTTLED_MS = 26 * 60_000;

  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final ReplicaSurvey replicas;
  private final Workload load;
  private final RequiredService service;
  private final Violations violations;
  private final ComparisonSetup comparison;

  /** While this is set, the cluster must serve without any help. */
  private boolean hasLastingFault;

  Convergence(
      SimulatedCluster cluster,
      ClusterChecks checks,
      Workload load,
      RequiredService service,
      ComparisonSetup comparison) {
    this.cluster = cluster;
    this.checks = checks;
    this.replicas = checks.survey();
    this.load = load;
    this.service = service;
    this.comparison = comparison;
    this.violations = cluster.violations;
  }

  /** Waits for the cluster to recover; returns false if a step timed out. */
  boolean awaitRecovery(FaultMix faults) {
    load.quiesce();
    if (!await(() -> "the last fault to end: " + checks.notInSync(), faults::isOver)) {
      return false;
    }
    if (!await(
        () -> "all nodes to start", () -> cluster.all().stream().allMatch(ClusterNode::isReady))) {
      return false;
    }
    electAmongDivergedLogs();
    return await(() -> "responses: " + load.waiting(), () -> load.waiting().isEmpty())
        && await(() -> "all nodes and full ISRs: " + checks.notInSync(), checks::isFullyInSync)
        && await(
            () -> "electable replicas: " + checks.inOfflineDirectories(),
            () -> checks.inOfflineDirectories().isEmpty())
        && survivesLastingFault(faults)
        && awaitService("after recovery", List.of());
  }

  private boolean awaitService(String when, List<Integer> suspects) {
    Supplier<List<String>> missing = service.start(suspects);
    return await(() -> "%s %s".formatted(missing.get(), when), () -> missing.get().isEmpty(), true);
  }

  /** Waits until the main topic's last writes are committed; returns false if that timed out. */
  boolean finishWrites() {
    load.finish();
    load.reader().stopRereading();
    return await(() -> "pending writes to be acknowledged", load::isWritten, true)
        && await(
            () -> "all high watermarks to reach the LEO",
            () -> checks.isFullyInSync() && replicas.isFullyCommitted());
  }

  /**
   * Requests an unclean election for each offline partition whose logs have diverged, as an
   * operator must: the controller does not guess which log was committed (decision 0021). The
   * checkers still report any acknowledged record that the election loses.
   */
  private void electAmongDivergedLogs() {
    if (replicas.offlineAndDiverged().isEmpty()) {
      return;
    }
    cluster.scheduler.runForMs(STEP_TIMEOUT_MS); // lets the controller try its own election first
    for (LogId id : replicas.offlineAndDiverged()) {
      replicas.requireUndecidable(id, checks.assigned(id.topic(), id.partition()).size());
      checks.expectUncleanElection(id);
      var _ =
          cluster.runbook.electUncleanly(cluster.brokers().get(0).id(), id.topic(), id.partition());
    }
  }

  private boolean survivesLastingFault(FaultMix faults) {
    cluster.scheduler.runForMs(SETTLE_MS); // so that no earlier fault can cause a fencing
    if (!await(() -> "full ISRs: " + checks.notInSync(), checks::isFullyInSync)) {
      return false;
    }
    Availability availability = new Availability(cluster, checks);
    LastingFault fault = faults.startLasting();
    checks.expectNoFencingExcept(fault == null ? List.of() : fault.suspects());
    if (fault == null) {
      return true;
    }
    hasLastingFault = true;
    cluster.scheduler.runForMs(SETTLE_MS);
    if (!await(
            () -> "service while " + fault.description() + ": " + availability.unavailable(fault),
            () -> availability.unavailable(fault).isEmpty())
        || !awaitService("while " + fault.description(), fault.suspects())) {
      return false;
    }
    fault.undo().run();
    hasLastingFault = false;
    return await(
        () -> "full ISRs after the lasting fault: " + checks.notInSync(), checks::isFullyInSync);
  }

  boolean await(Supplier<String> description, BooleanSupplier condition) {
    return await(description, condition, false);
  }

  private boolean await(
      Supplier<String> description, BooleanSupplier condition, boolean needsWriters) {
    long throttledMs = 0;
    for (long ms = 0; !condition.getAsBoolean(); ms += POLL_INTERVAL_MS) {
      if (needsWriters && load.isThrottled()) {
        throttledMs = Math.min(MAX_THROTTLED_MS, throttledMs + POLL_INTERVAL_MS);
      }
      if (ms - throttledMs > STEP_TIMEOUT_MS) {
        String down =
            cluster.all().stream()
                .flatMap(node -> node.downReason().stream())
                .collect(Collectors.joining("; "));
        violations.add(
            "timed out waiting for " + description.get() + (down.isEmpty() ? "" : "; " + down));
        return false;
      }
      if (!hasLastingFault) {
        comparison.breakTieIfDue();
      }
      cluster.scheduler.runForMs(POLL_INTERVAL_MS);
    }
    return true;
  }

  /** Checks that every request frame that a node currently holds is eventually released. */
  void verifyFramesAreReleased() {
    long nowNs = cluster.scheduler.nowNs();
    HeldFrames held = cluster.network.heldFrames();
    boolean _ =
        await(
            () -> "the release of frames received on " + held.since(nowNs),
            () -> held.since(nowNs).isEmpty());
  }

  /** Compares a partition with its history, which records any violations. */
  void verify(String topic, int partition, PartitionHistory history) throws IOException {
    String name = topic + "-" + partition;
    boolean isUnsafe = topic.equals(ClusterChecks.UNSAFE_TOPIC);
    if (!isUnsafe && !awaitReader(topic, partition)) {
      return;
    }
    // Check both conditions at the same instant, because an election under quorum commit can append
    // a marker at any time.
    if (!await(
        () -> "equal logs of %s, read to their end".formatted(name),
        () ->
            (isUnsafe || load.reader().position(partition) >= replicas.endOffset(topic, partition))
                && isEqual(topic, partition))) {
      return;
    }
    long start = replicas.startOffset(topic, partition);
    history.sawLogStart(replicas.lowestStartOffset(topic, partition));
    history.setFinalStartOffset(start);
    ByteBuffer log = log(topic, partition, checks.assigned(topic, partition).get(0));
    List<StoredRecord> records =
        StoredRecord.of(log).stream().filter(record -> record.offset() >= start).toList();

    if (isUnsafe) {
      var _ = history.verifyUnsafe(records, checks.lost(topic, partition));
    } else {
      var _ = history.verify(records, checks.lost(topic, partition));
    }
  }

  /** Compares the producer state of the replicas of every partition. */
  void verifyProducers(Predicate<String> mayExpireIn) {
    for (LogId id : replicas.partitions()) {
      if (await(() -> "equal log end offsets of " + id, () -> replicas.haveSameEnd(id))) {
        replicas.compareProducers(id, mayExpireIn.test(id.topic()));
      }
    }
  }

  /**
   * Bounds the time between the reader's steps, not their sum: a response holds at most one
   * segment, and each Fetch queues behind the long polls of the reader's other partitions.
   */
  private boolean awaitReader(String topic, int partition) {
    long endOffset = replicas.endOffset(topic, partition);
    while (load.reader().position(partition) < endOffset) {
      long before = load.reader().position(partition);
      if (!await(
          () -> "the reader of %s-%d to pass offset %d".formatted(topic, partition, before),
          () -> load.reader().position(partition) > before)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Checks that every transaction ends, and that the logs then hold exactly the committed records.
   */
  void verify(TransactionWorkload clients, TransactionHistory history) {
    Supplier<String> hanging =
        () -> Invariant.HANGING_TRANSACTION.word() + " " + replicas.unstable();
    if (await(() -> "a commit of each producer; " + hanging.get(), clients::isWritten)
        && await(hanging, () -> replicas.unstable().isEmpty())
        && await(
            () -> "the read_committed consumers; " + hanging.get(),
            () -> clients.isRead() && history.isInputConsumed() && replicas.unstable().isEmpty())) {
      history.verify();
    }
  }

  /**
   * Whether all replicas have the same log. Looks up the assignment on each call, because a
   * reassignment may still complete.
   */
  private boolean isEqual(String topic, int partition) {
    return checks.assigned(topic, partition).stream()
            .map(id -> log(topic, partition, id))
            .distinct()
            .count()
        == 1;
  }

  private ByteBuffer log(String topic, int partition, int nodeId) {
    try {
      return ReplicaLog.read(
          cluster.node(nodeId).logDirOf(topic + "-" + partition),
          topic,
          partition,
          replicas.startOffset(topic, partition));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
