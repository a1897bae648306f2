package dev.tidemark.partition.hosting;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.logdir.LogDirProbe;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes one log directory with a backoff, and decides when it has failed and when its {@link
 * FailedPartitions} are reopened. Owned by the data shard.
 *
 * <pre>
 * From         To           When
 * IDLE         BACKING_OFF  a partition has failed, or the directory is suspected or failed
 * BACKING_OFF  PROBING      the backoff has passed
 * PROBING      REOPENING    the probe succeeded, or reopening a log lets retention free space
 * PROBING      IDLE         the directory is full or still failed, or is probed again first
 * REOPENING    IDLE         each failed partition was tried once
 * any other    CLOSING      the directory fails: a probe failed, I/O hangs, or another shard says so
 * CLOSING      IDLE         the directory's logs are closed
 * any          STOPPED      the broker stops, or the directory of the metadata log has failed
 * </pre>
 */
final class LogDirHealth {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirHealth.class);
  private static final long INITIAL_BACKOFF_MS = 500;
  private static final long MAX_BACKOFF_MS = 30_000;
  private static final int MAX_DOUBLINGS = 6;

  /**
   * The number of consecutive failed probes of the metadata log's directory that stop the broker.
   */
  private static final int MAX_METADATA_DIR_FAILURES = 3;

  private enum State {
    IDLE,
    BACKING_OFF,
    PROBING,
    REOPENING,
    CLOSING,
    STOPPED;

    boolean mayFollow(State previous) {
      return switch (this) {
        case IDLE -> previous == PROBING || previous == REOPENING || previous == CLOSING;
        case BACKING_OFF -> previous == IDLE;
        case PROBING -> previous == BACKING_OFF;
        case REOPENING -> previous == PROBING;
        case CLOSING -> previous != CLOSING && previous != STOPPED;
        case STOPPED -> true;
      };
    }
  }

  /** What is known about the directory. Only a probe makes it healthy again. */
  private enum Condition {
    HEALTHY,
    SUSPECTED,
    FAILED
  }

  private final Shard shard;
  private final LogDirectory logDir;
  private final FailedPartitions partitions;
  private State state = State.IDLE;
  private Condition condition = Condition.HEALTHY;
  private Timers.@Nullable Timer backoff;
  private @Nullable Attempt attempt;
  private int doublings;
  private int failedProbes;
  private long lastEmptyMs;

  /** One probe, and the reopening that follows it. */
  final class Attempt {
    /** True if the directory has failed meanwhile. The attempt must then only release its logs. */
    boolean isAborted() {
      return !equals(attempt);
    }

    void finish() {
      becomeIdle();
    }
  }

  LogDirHealth(Shard shard, LogDirectory logDir, FailedPartitions partitions) {
    this.shard = shard;
    this.logDir = logDir;
    this.partitions = partitions;
  }

  private void transitionTo(State next) {
    if (!next.mayFollow(state)) {
      throw new IllegalStateException(
          "Log directory %s cannot go from %s to %s"
              .formatted(logDir.directory().path(), state, next));
    }
    if (state == State.BACKING_OFF && next != State.PROBING && backoff != null) {
      backoff.cancel();
    }
    state = next;
  }

  /** True from the directory's failure until it responds to a probe again. */
  boolean isFailed() {
    return condition == Condition.FAILED;
  }

  boolean isStopped() {
    return state == State.STOPPED;
  }

  void stop() {
    transitionTo(State.STOPPED);
  }

  /** Schedules a probe. {@code isOnlyOne} is true if no other partition has failed. */
  void onPartitionFailed(boolean isOnlyOne) {
    if (isOnlyOne && shard.clock().monotonicMs() - lastEmptyMs > 2 * MAX_BACKOFF_MS) {
      // Reset only after a quiet period, so that a disk that keeps failing keeps its longer
      // backoff.
      doublings = 0;
    }
    maybeBackOff();
  }

  /** Schedules a probe, after a failure that the directory may have caused. */
  void suspect() {
    if (condition == Condition.HEALTHY) {
      condition = Condition.SUSPECTED;
    }
    maybeBackOff();
  }

  /**
   * Fails the directory without probing. {@code isFirst} is false if another shard found the
   * failure.
   */
  void fail(String reason, boolean isFirst) {
    if (!isStopped() && !isFailed()) {
      attempt = null;
      onFailure(reason, isFirst);
    }
  }

  private void maybeBackOff() {
    if (state == State.IDLE && (!partitions.isEmpty() || condition != Condition.HEALTHY)) {
      long backoffMs = Math.min(MAX_BACKOFF_MS, INITIAL_BACKOFF_MS << doublings);
      doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
      backoff = shard.timers().schedule(backoffMs, this::probe);
      transitionTo(State.BACKING_OFF);
    }
  }

  private void probe() {
    transitionTo(State.PROBING);
    Attempt started = new Attempt();
    attempt = started;
    partitions
        .work()
        .run(
            LogDirWork.PROBES,
            () -> {
              LogDirProbe.run(logDir.directory(), logDir.directoryId());
              return logDir;
            },
            Reply.whenDone(failure -> {
              if (!started.isAborted() && !isStopped()) {
                onProbed(started, failure);
              }
            }));
  }

  private void onProbed(Attempt current, @Nullable Throwable failure) {
    if (failure != null && !(failure instanceof LogDirProbe.LogDirFullException)) {
      failedProbes++;
      if (isFailed()
          || (partitions.holdsMetadataLog() && failedProbes < MAX_METADATA_DIR_FAILURES)) {
        becomeIdle();
      } else {
        onFailure(String.valueOf(failure.getMessage()), true);
      }
      return;
    }
    failedProbes = 0;
    boolean hasRecovered = isFailed();
    condition = Condition.HEALTHY;
    if (hasRecovered) {
      partitions.onLogDirRecovered();
    }
    if (failure == null) {
      transitionTo(State.REOPENING);
      partitions.reopenAll(current);
    } else if (partitions.hasAnyBlockingRetention()) {
      transitionTo(State.REOPENING);
      partitions.reopenBlockingRetention(current);
    } else {
      LOG.debug("{} is still full: {}", logDir.directory().path(), failure.getMessage());
      becomeIdle();
    }
  }

  private void onFailure(String reason, boolean isFirst) {
    if (partitions.holdsMetadataLog()) {
      transitionTo(State.STOPPED);
      partitions.abandonAll(reason, isFirst);
    } else {
      transitionTo(State.CLOSING);
      condition = Condition.FAILED;
      // If the directory hangs, closing does not complete, and so no further probe is started.
      partitions.closeAll(reason, isFirst, this::becomeIdle);
    }
  }

  private void becomeIdle() {
    if (isStopped()) {
      return;
    }
    transitionTo(State.IDLE);
    if (partitions.isEmpty()) {
      lastEmptyMs = shard.clock().monotonicMs();
    }
    maybeBackOff();
  }
}
