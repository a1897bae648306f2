package dev.tidemark.sim.load;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.MirrorStatus;
import dev.tidemark.log.common.RemovedTail;
import dev.tidemark.protocol.TopicLink.State;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.check.Violations;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * An operator who moves one topic back and forth between two clusters, by planned and by forced
 * promotions, each followed by a reversal. Producers write to both clusters throughout.
 */
public final class RoleSwaps {
  private static final int POLL_MS = 100;
  private static final int MAX_PAUSE_MS = 20_000;
  private static final int MAX_SPLIT_MS = 5_000;
  private static final int PERCENT_FORCED = 50;

  /**
   * A forced promotion, which ended a term.
   *
   * @param completeUntilMs the lag that it printed promises all that was acknowledged by then
   * @param tails the lost tails that the old source has listed since
   */
  private record Loss(long completeUntilMs, List<RemovedTail> tails) {}

  private record Side(LinkedSite site, SiteWriter writer) {}

  private final Violations violations;
  private final ClusterClient clock;
  private final List<SiteWriter.Acknowledged> acknowledged = new ArrayList<>();
  private final Map<Integer, Loss> lossesByTerm = new TreeMap<>();
  private Side active;
  private Side standby;
  private int term;
  private boolean isSwapping;
  private boolean isQuiesced;

  /** The topic must be writable in {@code source} and a mirror in {@code mirror}. */
  public RoleSwaps(LinkedSite source, LinkedSite mirror, Violations violations) {
    this.violations = violations;
    this.clock = source.client;
    this.active = new Side(source, new SiteWriter(source.cluster, acknowledged));
    this.standby = new Side(mirror, new SiteWriter(mirror.cluster, acknowledged));
    standby.writer.restart(-1);
    swapLater();
  }

  private void swapLater() {
    isSwapping = false;
    clock.after(1 + clock.randomness().nextInt(MAX_PAUSE_MS), this::swap);
  }

  private void swap() {
    if (isQuiesced) {
      return;
    }
    isSwapping = true;
    if (clock.randomness().chance(PERCENT_FORCED)) {
      MirrorStatus status = standby.site.status(0);
      long completeUntilMs = status == null || status.lagMs() < 0 ? -1 : nowMs() - status.lagMs();
      lossesByTerm.put(term, new Loss(completeUntilMs, new ArrayList<>()));
      promote(clock.randomness().nextInt(MAX_SPLIT_MS));
    } else {
      until(
          () -> active.site.reach(State.FENCED) && active.site.leader(0) != null,
          this::promoteOnceCopied);
    }
  }

  /** Decides by the rule of {@code tidemark link promote}. */
  private void promoteOnceCopied() {
    long fencedAtMs = nowMs();
    until(
        () -> {
          PartitionLeader fenced = active.site.leader(0);
          return fenced != null
              && standby
                      .site
                      .position(0)
                      .obstacleToPromotion(fenced.log().logEndOffset(), nowMs() - fencedAtMs)
                  == null;
        },
        () -> promote(0));
  }

  private void promote(int splitMs) {
    standby.writer.restart(term + 1);
    until(
        () -> standby.site.reach(State.WRITABLE),
        () ->
            clock.after(
                splitMs, () -> until(() -> active.site.reach(State.FENCED), this::reverse)));
  }

  private void reverse() {
    Side old = active;
    active = standby;
    standby = old;
    Loss loss = lossesByTerm.get(term++);
    until(
        () -> {
          if (loss != null) {
            collectTails(loss);
          }
          return standby.site.reach(State.MIRROR, active.site.mirrorConfigs()) && follows();
        },
        this::swapLater);
  }

  /**
   * Whether the standby has compared its log with the active one's, and truncated it if need be.
   */
  private boolean follows() {
    MirrorStatus status = standby.site.status(0);
    return status != null && status.lagMs() >= 0;
  }

  /** Repeatedly, since a fault may destroy a replica with its list. */
  private void collectTails(Loss loss) {
    for (PartitionReplica replica : standby.site.replicas(0)) {
      try {
        LostTails.listedIn(replica.log().dir()).forEach(tail -> loss.tails.add(tail.removed()));
      } catch (IOException e) {
        // It is read again at the next poll.
      }
    }
  }

  private void until(BooleanSupplier condition, Runnable next) {
    if (condition.getAsBoolean()) {
      next.run();
    } else {
      clock.after(POLL_MS, () -> until(condition, next));
    }
  }

  private long nowMs() {
    return active.site.nowMs();
  }

  /** Starts no further swap. */
  public void quiesce() {
    isQuiesced = true;
  }

  /**
   * After {@link #quiesce}: whether the active cluster takes writes, and the other has them all.
   */
  public boolean isSettled() {
    if (isSwapping || acknowledged.stream().noneMatch(one -> one.term() == term)) {
      return false;
    }
    active.writer.stop();
    standby.writer.stop();
    return standby.site.hasCopied(active.site, 0);
  }

  /** Checks the final log against the acknowledgements. Call once {@link #isSettled}. */
  public void verify() throws IOException {
    List<String> values = valuesOf(active.site);
    if (!values.equals(valuesOf(standby.site))) {
      violations.add(
          Invariant.MIRROR_PREFIX, "%s differs from %s".formatted(standby.site, active.site));
    }
    Set<String> kept = new HashSet<>(values);
    for (SiteWriter.Acknowledged one : acknowledged) {
      if (kept.contains(one.value())) {
        continue;
      }
      Loss loss = lossesByTerm.get(one.term());
      if (loss == null) {
        violations.add(
            Invariant.ONE_WRITER, "%s was lost without a forced promotion".formatted(one));
      } else if (one.atMs() < loss.completeUntilMs) {
        violations.add(
            Invariant.LOSS_ACCOUNTED,
            "%s was lost, although the lag promised everything until %,d ms"
                .formatted(one, loss.completeUntilMs));
      } else if (one.offset() >= 0
          && loss.tails.stream()
              .noneMatch(tail ->
                  tail.firstOffset() <= one.offset() && one.offset() <= tail.lastOffset())) {
        violations.add(
            Invariant.LOSS_ACCOUNTED, "%s is in no lost tail of the old source".formatted(one));
      }
    }
  }

  private static List<String> valuesOf(LinkedSite site) throws IOException {
    String topic = ClusterChecks.SWAPPED_TOPIC;
    ClusterNode node = site.cluster.node(requireNonNull(site.leader(0)).brokerId());
    List<String> values = new ArrayList<>();
    for (RecordBatch batch :
        MemoryRecords.readableRecords(ReplicaLog.read(node.logDirOf(topic + "-0"), topic, 0))
            .batches()) {
      if (!batch.isControlBatch()) {
        batch.forEach(
            record -> values.add(StandardCharsets.UTF_8.decode(record.value()).toString()));
      }
    }
    return values;
  }

  @Override
  public String toString() {
    return "%s (%s); %s".formatted(standby.site, standby.site.status(0), active.site);
  }
}
