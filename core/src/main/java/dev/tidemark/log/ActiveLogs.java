package dev.tidemark.log;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recently used logs of one shard. Periodic tasks visit only these, so an idle log costs no
 * time. A log becomes active when it is used or its deadline passes, and becomes inactive when it
 * has no open file, no change to checkpoint and no flush due.
 *
 * <p>The number of logs with open files is bounded: at the limit, the least recently used log
 * closes its files before another log opens any. The order is approximated by the second-chance
 * algorithm, so using a log only sets a flag.
 */
public final class ActiveLogs {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveLogs.class);

  private final int maxOpen;
  private final Set<PartitionLog> active = new LinkedHashSet<>();
  private final ArrayDeque<PartitionLog> open = new ArrayDeque<>();
  private final TreeSet<Deadline> due = new TreeSet<>();
  private final Set<PartitionLog> uncompacted = new LinkedHashSet<>();
  private long dueCounter;
  private Runnable cleanerWakeup = () -> {};

  /** Allows {@code maxOpen} logs, at least 1, to have open files at a time. */
  public ActiveLogs(int maxOpen) {
    this.maxOpen = maxOpen;
  }

  /** The time at which an idle log becomes active again. */
  static final class Deadline implements Comparable<Deadline> {
    private final PartitionLog log;
    private final long dueMs;
    private final long order;

    private Deadline(PartitionLog log, long dueMs, long order) {
      this.log = log;
      this.dueMs = dueMs;
      this.order = order;
    }

    @Override
    public int compareTo(Deadline other) {
      int byTime = Long.compare(dueMs, other.dueMs);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Deadline that && that.order == order && that.dueMs == dueMs;
    }

    @Override
    public int hashCode() {
      return Objects.hash(dueMs, order);
    }
  }

  void onUsed(PartitionLog log, boolean isNew) {
    if (open.size() >= maxOpen) {
      closeLeastRecentlyUsed();
    }
    open.add(log);
    if (isNew) {
      active.add(log);
    }
  }

  private void closeLeastRecentlyUsed() {
    for (int remaining = open.size(); remaining > 0; remaining--) {
      PartitionLog candidate = open.remove();
      boolean spared = candidate.activity().takeRecentlyUsed() && remaining > 1;
      if (!spared && candidate.activity().closeFiles(true)) {
        return;
      }
      open.add(candidate);
    }
  }

  /** Closes the files that were not used since the previous call. */
  public void closeIdle() {
    for (int remaining = open.size(); remaining > 0; remaining--) {
      PartitionLog log = open.remove();
      boolean _ = log.activity().takeRecentlyUsed();
      if (!log.activity().closeFiles(false)) {
        open.add(log);
      }
    }
  }

  /** The active logs, in the order of their activation. */
  public List<PartitionLog> all() {
    return List.copyOf(active);
  }

  /** The number of logs that may have open files. */
  public int openCount() {
    return open.size();
  }

  /** Deactivates the logs that need no work until their next use or deadline. */
  public void deactivateIdle() {
    active.removeIf(log -> {
      boolean isIdle = log.activity().deactivateIfIdle();
      if (isIdle) {
        schedule(log, true);
        addIfCompacted(log);
      }
      return isIdle;
    });
  }

  /**
   * Tracks a log that was just opened. It stays inactive until its first use or deadline, unless
   * recovery has left it with a flush due.
   */
  public void add(PartitionLog log) {
    log.activity().track(this);
    if (log.syncs().needsFlush() && log.activity().activate()) {
      active.add(log);
    }
    schedule(log, false);
    addIfCompacted(log);
  }

  private void addIfCompacted(PartitionLog log) {
    if (log.config().compact()) {
      uncompacted.add(log);
    }
  }

  /** Sets what runs when a log gets a compaction mark from another replica. */
  public void setCleanerWakeup(Runnable wakeup) {
    cleanerWakeup = wakeup;
  }

  void onCompactionDue(PartitionLog log) {
    uncompacted.add(log);
    cleanerWakeup.run();
  }

  /**
   * Returns the logs of compacted topics that were added or deactivated since the previous call.
   * Only these and the active logs can have changed.
   */
  public List<PartitionLog> takeUncompacted() {
    List<PartitionLog> taken = List.copyOf(uncompacted);
    uncompacted.clear();
    return taken;
  }

  /** Stops tracking a closed log. */
  public void remove(PartitionLog log) {
    Deadline queued = log.activity().due();
    if (queued != null) {
      due.remove(queued);
    }
    log.activity().track(null);
    uncompacted.remove(log);
    active.remove(log);
    if (log.activity().isOpen()) {
      open.remove(log);
    }
  }

  private void schedule(PartitionLog log, boolean mayReadFiles) {
    long dueMs;
    try {
      dueMs = log.activity().nextDueMs(mayReadFiles);
    } catch (IOException e) {
      LOG.warn("Cannot determine when retention is next due for {}: {}", log.id(), e.getMessage());
      dueMs = Long.MIN_VALUE;
    }
    Deadline queued = log.activity().due();
    if (queued != null && queued.dueMs <= dueMs) {
      return; // the deadline is recomputed after the earlier one has passed
    }
    if (queued != null) {
      due.remove(queued);
    }
    Deadline next = dueMs == Long.MAX_VALUE ? null : new Deadline(log, dueMs, dueCounter++);
    if (next != null) {
      due.add(next);
    }
    log.activity().setDue(next);
  }

  /** Activates the logs whose deadline has passed. */
  public void activateDue(long wallMs) {
    while (!due.isEmpty() && due.first().dueMs <= wallMs) {
      PartitionLog log = Objects.requireNonNull(due.pollFirst()).log;
      log.activity().setDue(null);
      activate(log);
    }
  }

  /** Makes periodic work visit a tracked log, even if it is idle. */
  public void activate(PartitionLog log) {
    if (log.activity().activate()) {
      active.add(log);
    }
  }
}
