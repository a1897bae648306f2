package dev.tidemark.repair.scrub;

import dev.tidemark.config.ConfigValues;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.check.ReadBudget;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.PartitionReplica;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads all batches of this broker's replicas in throttled passes, and repairs the damage that a
 * pass or a {@link CheckQuery} finds. One scan or repair runs at a time. Between passes it holds
 * one timer. Owned by the data shard.
 */
public final class Scrubber {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final long FIRST_PASS_MS = 600_000;
  private static final long RETRY_MS = 60_000;

  private record Range(LogId id, long startOffset, long endOffset) {}

  private final Shard shard;
  private final Partitions partitions;
  private final long intervalMs;
  private final ScrubThrottle throttle;
  private final LocalChecks local;
  private final Repair.Context repairs;
  private final KnownDamage known = new KnownDamage();
  private final Set<Range> suspects = new LinkedHashSet<>();
  private ArrayDeque<Range> pass = new ArrayDeque<>(0);
  private boolean isInPass;
  private boolean isBusy;
  private boolean isRetryScheduled;
  private long bytesRead;
  private long rangesFound;
  private long rangesRepaired;
  private long lastPassMs;

  public Scrubber(
      Shard shard,
      Partitions partitions,
      HostedLogs logs,
      PeerChecks peers,
      ReplicaPeers replicas,
      ReadBudget reads,
      RepairMemory memory,
      ConfigValues config) {
    this.shard = shard;
    this.partitions = partitions;
    this.intervalMs = config.get(SupportedConfigs.TIDEMARK_SCRUB_INTERVAL_MS);
    this.throttle = new ScrubThrottle(shard.timers(), reads);
    this.local = new LocalChecks(partitions, logs);
    this.repairs = new Repair.Context(local, peers, replicas, throttle, memory);
  }

  public void start() {
    throttle.afterMs(Math.min(FIRST_PASS_MS, intervalMs), this::startPass);
  }

  public void stop() {
    throttle.stop();
    repairs.peers().close();
  }

  /** The damage that awaits repair. */
  public List<DamagedRange> damage() {
    known.removeIf(this::isObsolete);
    return known.all().stream()
        .map(one ->
            new DamagedRange(one.id().topic(), one.id().partition(), one.damage(), one.attempts()))
        .toList();
  }

  public void visit(MetricVisitor visitor) {
    visitor.counter("tidemark_scrub_read_bytes_total", List.of(), bytesRead);
    visitor.counter("tidemark_scrub_found_ranges_total", List.of(), rangesFound);
    visitor.counter("tidemark_scrub_repaired_ranges_total", List.of(), rangesRepaired);
    visitor.gauge("tidemark_scrub_damaged_ranges", List.of(), damage().size());
    visitor.gauge(
        "tidemark_scrub_last_pass_timestamp_seconds", List.of(), lastPassMs / 1000, Math::min);
  }

  /** Scans for another node, unthrottled. Calls back with null if the replica is not available. */
  void check(CheckQuery query, Consumer<@Nullable RangeCheck> callback) {
    local.check(
        query,
        scanned -> {
          if (scanned != null) {
            boolean isNew = recordScan(scanned, query.startOffset());
            Damage damage = scanned.check().damage();
            // Two replicas with the same damage must not keep triggering each other's repairs.
            if (damage != null && (isNew || !query.withBatches())) {
              suspect(scanned.log().id(), damage);
            }
          }
          callback.accept(scanned == null ? null : scanned.check());
        });
  }

  /** Updates the known damage from a scan. Returns whether a range was added. */
  private boolean recordScan(LocalChecks.Scanned scanned, long startOffset) {
    LogId id = scanned.log().id();
    Damage damage = scanned.check().damage();
    long intactTo = damage == null ? scanned.check().nextOffset() : damage.startOffset();
    // Clears only the known ranges that start within the intact part of this scan. A scan that
    // starts inside a known range may have skipped its damaged bytes.
    known.removeIf(one ->
        one.id().equals(id)
            && one.damage().startOffset() >= startOffset
            && one.damage().startOffset() < intactTo);
    if (damage == null || known.attempts(id, damage) >= 0 || !known.put(id, damage, 0)) {
      return false;
    }
    rangesFound++;
    retryLater();
    LOG.error("{} is damaged at {}. Run 'tidemark verify {}'", id, damage, id.topic());
    return true;
  }

  private void suspect(LogId id, Damage damage) {
    if (throttle.isEnabled() && known.attempts(id, damage) >= 0) {
      suspects.add(new Range(id, damage.startOffset(), damage.endOffset()));
      wake();
    }
  }

  /**
   * Scans for damage at an offset that could not be read, and then from the log start offset up to
   * it.
   */
  public void suspect(LogId id, long offset) {
    if (throttle.isEnabled() && suspects.stream().noneMatch(one -> one.id().equals(id))) {
      suspects.add(new Range(id, offset, offset + 1));
      suspects.add(new Range(id, 0, offset));
      wake();
    }
  }

  /** Scans a log that is damaged somewhere, without waiting for the next pass. */
  public void suspect(PartitionLog log) {
    suspect(log.id(), log.logEndOffset());
  }

  private void startPass() {
    List<Range> all = new ArrayList<>();
    partitions.visitReplicas(replica -> {
      if (replica.log().sizeInBytes() > 0) {
        all.add(new Range(replica.log().id(), 0, replica.log().logEndOffset()));
      }
    });
    // Progress is not stored, so a broker that restarts often must not always start with the same
    // partition.
    Collections.rotate(all, Math.floorMod(shard.clock().wallMs(), Math.max(1, all.size())));
    pass = new ArrayDeque<>(all);
    isInPass = true;
    wake();
  }

  private void wake() {
    if (!isBusy) {
      isBusy = true;
      throttle.afterMs(0, this::step);
    }
  }

  private void step() {
    if (!suspects.isEmpty()) {
      Range range = suspects.iterator().next();
      suspects.remove(range);
      scan(range, suspects::add);
    } else if (!pass.isEmpty()) {
      scan(pass.remove(), pass::addFirst);
    } else {
      isBusy = false;
      if (isInPass) {
        isInPass = false;
        pass = new ArrayDeque<>(0);
        lastPassMs = shard.clock().wallMs();
        throttle.afterMs(intervalMs, this::startPass);
      }
    }
  }

  private void scan(Range range, Consumer<Range> remainder) {
    LogId id = range.id();
    local.check(
        new CheckQuery(id.topic(), id.partition(), range.startOffset(), range.endOffset(), false),
        scanned -> {
          if (scanned == null || !scanned.log().id().equals(id) || !throttle.isEnabled()) {
            throttle.afterMs(0, this::step);
            return;
          }
          RangeCheck check = scanned.check();
          bytesRead += check.bytesRead();
          recordScan(scanned, range.startOffset());
          if (check.nextOffset() < range.endOffset() && !check.isAtLogEnd()) {
            remainder.accept(new Range(id, check.nextOffset(), range.endOffset()));
          }
          Runnable next = () -> throttle.afterReading(check.bytesRead(), this::step);
          if (check.damage() == null) {
            next.run();
          } else {
            repair(scanned, check.damage(), next);
          }
        });
  }

  private void repair(LocalChecks.Scanned scanned, Damage damage, Runnable next) {
    LogId id = scanned.log().id();
    int attempt = Math.max(0, known.attempts(id, damage)) + 1;
    // Copying the whole replica is allowed only on attempts 2, 4, 8 and so on. The first read error
    // may be transient, and the check before a copy is expensive, since it reads the other replicas
    // in full.
    boolean mayCopy = attempt > 1 && Integer.bitCount(attempt) == 1;
    Consumer<Repair.Outcome> onDone =
        outcome -> {
          if (outcome == Repair.Outcome.FAILED) {
            known.put(id, damage, attempt);
            retryLater();
          } else {
            rangesRepaired++;
            known.clear(id, damage.startOffset(), damage.endOffset());
          }
          if (outcome == Repair.Outcome.PATCHED) {
            LOG.warn("Repaired {} at {} from another replica", id, damage);
          }
          next.run();
        };
    new Repair(repairs, scanned, damage, mayCopy, onDone).start();
  }

  private void retryLater() {
    if (isRetryScheduled) {
      return;
    }
    isRetryScheduled = true;
    throttle.afterMs(
        Math.min(RETRY_MS, intervalMs),
        () -> {
          isRetryScheduled = false;
          known.removeIf(this::isObsolete);
          known.all().forEach(one -> suspect(one.id(), one.damage()));
          if (!known.isEmpty()) {
            retryLater();
          }
        });
  }

  private boolean isObsolete(KnownDamage.Entry entry) {
    PartitionReplica replica = partitions.role(entry.id().topicId(), entry.id().partition());
    return replica == null
        || entry.damage().endOffset() <= replica.log().logStartOffset()
        || entry.damage().startOffset() >= replica.log().logEndOffset();
  }
}
