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
 * The recently used logs of one shard. Periodic tasks visit only these, so an idle log costs no time. A log becomes active when it is used or a deadline passes, and becomes inactive when it has no open file, no change to checkpoint and no flush due.
 *
 * <p>The number of logs with open files is bounded: when one more opens files, the least recently used closes its own. The order is approximated by the second-chance algorithm, so a use only sets a flag.
 */
public final class ActiveLogs {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveLogs.class);

  private final int maxOpen;
  private final Set<PartitionLog> active = new LinkedHashSet<>();
  private final ArrayDeque<PartitionLog> open = new ArrayDeque<>();
  private final TreeSet<Due> due = new TreeSet<>();
  private final Set<PartitionLog> uncompacted = new LinkedHashSet<>();
  private long dueCounter;

  /** Allows {@code maxOpen} logs, at least 1, to have open files at a time. */
  public ActiveLogs(int maxOpen) {
    this.maxOpen = maxOpen;
  }

  /** The time at which an idle log becomes active again. */
  static final class Due implements Comparable<Due> {
    private final PartitionLog log;
    private final long dueMs;
    private final long order;

    private Due(PartitionLog log, long dueMs, long order) {
      this.log = log;
      this.dueMs = dueMs;
      this.order = order;
    }

    @Override
    public int compareTo(Due other) {
      int byTime = Long.compare(dueMs, other.dueMs);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Due that && that.order == order && that.dueMs == dueMs;
    }

    @Override
    public int hashCode() {
      return Objects.hash(dueMs, order);
    }
  }

  void onUsed(PartitionLog log, boolean isNew) {
    if (open.size() >= maxOpen) {
      closeLongestUnused();
    }
    open.add(log);
    if (isNew) {
      active.add(log);
    }
  }

  private void closeLongestUnused() {
    for (int left = open.size(); left > 0; left--) {
      PartitionLog candidate = open.remove();
      boolean spared = candidate.use().takeLately() && left > 1;
      if (!spared && candidate.use().closeFiles(true)) {
        return;
      }
      open.add(candidate);
    }
  }

  /** Closes the files that were not used since the previous call. */
  public void closeIdle() {
    for (int left = open.size(); left > 0; left--) {
      PartitionLog log = open.remove();
      boolean unused = log.use().takeLately();
      if (!log.use().closeFiles(false)) {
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
  public void dismissResting() {
    active.removeIf(
        log -> {
          boolean leaves = log.use().leaveIfResting();
          if (leaves) {
            schedule(log, true);
            noteIfCompacted(log);
          }
          return leaves;
        });
  }

  /** Tracks a log that was just opened. It stays inactive until its first use or deadline. */
  public void add(PartitionLog log) {
    log.use().track(this);
    schedule(log, false);
    noteIfCompacted(log);
  }

  private void noteIfCompacted(PartitionLog log) {
    if (log.settings().compact()) {
      uncompacted.add(log);
    }
  }

  /** Returns the logs of compacted topics that were added or deactivated since the previous call. Only these and the active logs can have changed. */
  public List<PartitionLog> takeUncompacted() {
    List<PartitionLog> taken = List.copyOf(uncompacted);
    uncompacted.clear();
    return taken;
  }

  /** Stops tracking a closed log. */
  public void remove(PartitionLog log) {
    Due queued = log.use().due();
    if (queued != null) {
      due.remove(queued);
    }
    log.use().track(null);
    uncompacted.remove(log);
    active.remove(log);
    if (log.use().isOpen()) {
      open.remove(log);
    }
  }

  private void schedule(PartitionLog log, boolean maySeek) {
    long dueMs;
    try {
      dueMs = log.use().nextDueMs(maySeek);
    } catch (IOException e) {
      LOG.warn("Cannot determine when retention is next due for {}: {}", log.id(), e.getMessage());
      dueMs = Long.MIN_VALUE;
    }
    Due queued = log.use().due();
    if (queued != null && queued.dueMs <= dueMs) {
      return; // the earlier deadline triggers a new calculation
    }
    if (queued != null) {
      due.remove(queued);
    }
    Due next = dueMs == Long.MAX_VALUE ? null : new Due(log, dueMs, dueCounter++);
    if (next != null) {
      due.add(next);
    }
    log.use().setDue(next);
  }

  /** Activates the logs whose deadline has passed. */
  public void activateDue(long wallMs) {
    while (!due.isEmpty() && due.first().dueMs <= wallMs) {
      PartitionLog log = Objects.requireNonNull(due.pollFirst()).log;
      log.use().setDue(null);
      if (log.use().activate()) {
        active.add(log);
      }
    }
  }
}
